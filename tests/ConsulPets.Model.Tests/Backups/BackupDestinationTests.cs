using ConsulPets.Backups;

namespace ConsulPets.Model.Tests.Backups;

public class BackupDestinationTests
{
    private static readonly BackupDestination Current = new("safe:consul", "backups")
    {
        Image = "registry/rclone:1",
        ServiceAccount = "uploader",
        Keep = 5,
    };

    [Theory]
    [InlineData("s3:bucket/consul/", "s3:bucket/consul", "RCLONE_CONFIG_S3_TYPE")]
    [InlineData("my_safe:", "my_safe:", "RCLONE_CONFIG_MY_SAFE_TYPE")]
    public void Remote_names_the_entry_of_the_Secret(string given, string path, string entry)
    {
        BackupDestination destination = BackupDestination.FromArguments(new(given, "backups"), null)!;
        Assert.Equal(
            (new BackupDestination(path, "backups"), entry),
            (destination, RemoteSettings.GetEntryName(destination.Path, "TYPE"))
        );
    }

    [Fact]
    public void Omitted_values_stay_and_empty_ones_are_removed()
    {
        Assert.Null(BackupDestination.FromArguments(new(), null));
        Assert.Equal(Current, BackupDestination.FromArguments(new(), Current));
        Assert.Equal(
            Current with
            {
                Path = "safe:other",
                Keep = 9,
            },
            BackupDestination.FromArguments(new("safe:other", Keep: 9), Current)
        );
        Assert.Equal(
            Current with
            {
                ServiceAccount = null,
            },
            BackupDestination.FromArguments(new(ServiceAccount: string.Empty), Current)
        );
        Assert.Null(BackupDestination.FromArguments(new(string.Empty), Current));
    }

    [Theory]
    [InlineData(":s3,secret_access_key=hunter2:bucket", "settings")]
    [InlineData("s3,secret_access_key=hunter2:bucket", "settings")]
    [InlineData("https://user:hunter2@host/bucket", "URL")]
    [InlineData("s3://hunter2/consul", "Omit the two slashes")]
    [InlineData("my-s3:hunter2", "contains '-'")]
    [InlineData(" s3:hunter2", "starts with a space")]
    [InlineData("/mnt/hunter2", "no colon")]
    [InlineData("s3:$(hunter2)", "'$'")]
    [InlineData("s3:hunter2\n", "line break")]
    public void Other_forms_are_refused_with_their_cause_and_without_being_repeated(string path, string cause)
    {
        ConsulPetsException error = Assert.Throws<ConsulPetsException>(() =>
            BackupDestination.FromArguments(new(path, "backups"), null)
        );
        Assert.Equal(ErrorId.InvalidArgument, error.ErrorId);
        Assert.Contains(cause, error.Message, StringComparison.Ordinal);
        Assert.DoesNotContain("hunter2", $"{error} {error.RecommendedAction}", StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("s3:bucket", null, null)]
    [InlineData(null, "backups", null)]
    [InlineData(null, null, 5)]
    [InlineData("", null, 5)]
    public void Incomplete_destination_is_refused(string? path, string? secret, int? keep) =>
        Assert.Contains(
            "needs -Destination and -DestinationSecret",
            Assert
                .Throws<ConsulPetsException>(() => BackupDestination.FromArguments(new(path, secret, Keep: keep), null))
                .Message,
            StringComparison.Ordinal
        );

    [Fact]
    public void List_has_the_backups_of_all_sets_and_no_other_objects()
    {
        string[] lines =
        [
            "shop/20260101-0a1b2c3d/consul-20260102T030000Z.snap 100",
            "shop/20260103-ffffffff/consul-west-20260104T030000Z.snap 5000000000",
            "shop/20260101-0a1b2c3d/consul-20260105T030000Z.snap.1a2b.partial 7",
            "shop/check-0a1b2c3d 20",
            "consul-20260106T030000Z.snap 100",
        ];
        Assert.Equal(
            [
                (
                    "consul-west",
                    "shop/20260103-ffffffff",
                    "consul-west-20260104T030000Z.snap",
                    5_000_000_000,
                    "safe:consul"
                ),
                ("consul", "shop/20260101-0a1b2c3d", "consul-20260102T030000Z.snap", 100, "safe:consul"),
            ],
            Current
                .ParseListing(string.Join('\n', lines))
                .Select(static backup => (backup.PetSet, backup.Series!, backup.Name, backup.Size, backup.Destination!))
        );
    }
}
