using ConsulPets.Backups;

namespace ConsulPets.Model.Tests.Backups;

public class RemoteSettingsTests
{
    [Theory]
    [InlineData("A_TYPE=crypt", true)]
    [InlineData("A_TYPE=s3 B_TYPE=crypt", false)]
    [InlineData("A_TYPE=alias A_REMOTE=b:x B_TYPE=crypt", true)]
    [InlineData("A_TYPE=crypt A_NO_DATA_ENCRYPTION=true", false)]
    [InlineData("A_TYPE=alias A_REMOTE=a:", false)]
    public void Encryption_is_found_through_remotes_that_wrap_others(string entries, bool expected)
    {
        var settings = entries
            .Split(' ')
            .Select(static entry => entry.Split('='))
            .ToDictionary(static pair => $"RCLONE_CONFIG_{pair[0]}", static pair => pair[1]);
        Assert.Equal(expected, new RemoteSettings(settings).Encrypts("a:consul"));
    }

    [Theory]
    [InlineData("rclone.conf", "[safe]\ntype = crypt\npassword = hunter2", "'rclone.conf' is a configuration file")]
    [InlineData("backups.env", "RCLONE_CONFIG_SAFE_PASSWORD=hunter2", "--from-env-file")]
    [InlineData("RCLONE_CONFIG_safe_TYPE", "hunter2", "capital letters")]
    [InlineData("RCLONE_CONFIG_S3_TYPE", "hunter2", "It defines only s3:")]
    [InlineData("password", "hunter2", "It defines no remote")]
    public void Secret_without_the_remote_is_explained_without_its_values(string entry, string value, string cause)
    {
        string problem = new RemoteSettings(new Dictionary<string, string> { [entry] = value }).CheckDefined(
            "safe:consul"
        )!;
        Assert.Contains(cause, problem, StringComparison.Ordinal);
        Assert.DoesNotContain("hunter2", problem, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("S3_ACCESS_KEY_ID", "key\n", "ends with a line break")]
    [InlineData("S3_ACCESS_KEY_ID", "key\r", "ends with a line break")]
    [InlineData("S3_ACCESS_KEY_ID", "\"key\"", "is in quotes")]
    [InlineData("S3_ACCESS_KEY_ID", " key", "starts or ends with a space")]
    [InlineData("SAFE_PASSWORD", "hunter2", "is not obscured")]
    [InlineData("SAFE_PASSWORD", "Zm9vYmFyZm9vYmFyZm9vYmFyZm9v", null)]
    [InlineData("GCS_SERVICE_ACCOUNT_CREDENTIALS", "{}\n", null)]
    public void Mistyped_value_is_named(string entry, string value, string? flaw)
    {
        var settings = new RemoteSettings(
            new Dictionary<string, string> { ["RCLONE_CONFIG_SAFE_TYPE"] = "crypt", [$"RCLONE_CONFIG_{entry}"] = value }
        );
        Assert.Matches(
            flaw is null ? "^$" : $"^The value of RCLONE_CONFIG_{entry} {flaw}",
            string.Join(' ', settings.DescribeLikelyTypos())
        );
    }
}
