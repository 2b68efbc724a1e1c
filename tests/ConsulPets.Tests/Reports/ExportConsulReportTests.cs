namespace ConsulPets.Tests.Reports;

public sealed class ExportConsulReportTests : FolderTest
{
    [Fact]
    public void Export_replaces_a_file_only_with_a_report()
    {
        string export = $"Export-ConsulReport @kube -Path '{Folder}/a.MD'";
        File.WriteAllText($"{Folder}/a.MD", "mine");
        Shell.Ok($"{export} -WhatIf");
        Assert.Equal("ReportExists", Shell.Run($"{export} -NoClobber").ErrorId);
        Assert.Equal("PetSetNotFound", Shell.Run($"{export} none-such").ErrorId);
        Assert.Equal("InvalidArgument", Shell.Run($"{export}, '{Folder}/a.pdf'").ErrorId);
        Assert.Equal("mine", Read("a.MD"));

        Assert.Equal("PetSetNotFound", Shell.Run($"'consul', 'none-such' | {export}").ErrorId);
        Assert.Matches("(?s)none-such: Not checked.*default/consul: Healthy.*data-consul-2", Read("a.MD"));
    }

    [Fact]
    public void Unusable_cluster_in_the_pipeline_does_not_prevent_the_report()
    {
        const string Rows =
            "[pscustomobject]@{ Name = 'far'; Context = 'none-such' }, [pscustomobject]@{ Name = 'consul' }";
        Assert.Equal("ContextNotFound", Shell.Run($"{Rows} | Export-ConsulReport @kube -Path '{Folder}/a.md'").ErrorId);
        Assert.Matches("(?s)far: Not checked.*default/consul: Healthy", Read("a.md"));
    }
}
