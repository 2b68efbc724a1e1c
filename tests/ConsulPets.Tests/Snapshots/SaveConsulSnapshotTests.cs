using System.Management.Automation;

namespace ConsulPets.Tests.Snapshots;

public sealed class SaveConsulSnapshotTests : SnapshotFilesTest
{
    [Fact]
    public async Task Saved_file_is_named_after_the_pet_set_and_the_time()
    {
        byte[] content = await File.ReadAllBytesAsync(Recorded);
        Server.On("GET", ".*/v1/snapshot", call => call.Context.Response.Body.WriteAsync(content).AsTask());
        string location = In(Path.Combine(Folder, "older"));
        Shell.Ok($"{location}; Get-ConsulPetSet @kube | Save-ConsulSnapshot -WhatIf");
        Assert.Empty(Directory.GetFiles(Path.Combine(Folder, "older")));
        PSObject saved = Shell.Ok($"{location}; Get-ConsulPetSet @kube | Save-ConsulSnapshot").Output.Single();
        Assert.Matches("/older/consul-[0-9]{8}T[0-9]{6}Z\\.snap$", $"{saved}");

        // An object from Get-ConsulSnapshot has no namespace.
        const string Again =
            "$saved, (Get-ConsulSnapshot $saved.Path) | Save-ConsulSnapshot -Path again.snap -Force @kube";
        Assert.Equal(
            ["consul", "consul"],
            Shell
                .Ok($"{location}; {Again}", ("saved", saved))
                .Output.Select(static item => item.Properties["PetSet"].Value)
        );
        Assert.Equal("InvalidArgument", Shell.Run("Save-ConsulSnapshot consul @kube -Namespace $undefined").ErrorId);
    }
}
