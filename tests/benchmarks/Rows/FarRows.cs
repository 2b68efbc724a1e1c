using System.Text.RegularExpressions;
using ConsulPets.Benchmarks.Hosting;
using ConsulPets.Benchmarks.Measuring;

namespace ConsulPets.Benchmarks.Rows;

/// <summary>Measures repeated commands on a secured set whose API server is 150 ms away.</summary>
internal static partial class FarRows
{
    private const int RoundTripMilliseconds = 150;

    // The goals are round trips. Another half of a round trip is allowed for processing.
    private static readonly (string Command, int Goal)[] Commands =
    [
        ("Invoke-ConsulApi kv/a -Method Put -Body 1 -PetSet consul", 1),
        ("Invoke-ConsulApi kv/a -PetSet consul", 1),
        ("Get-ConsulPet -PetSet consul", 2),
        ("Get-ConsulMember -PetSet consul", 2),
        ("Get-ConsulPetSet consul", 2),
        ("Test-ConsulPetSet consul", 6),
    ];

    public static async Task MeasureAsync(string image, string otherImage)
    {
        string text = await File.ReadAllTextAsync(Settings.KubeConfig!);
        var server = new Uri(Server().Match(text).Groups[2].Value);
        using var proxy = new DistantServer(server, TimeSpan.FromMilliseconds(RoundTripMilliseconds));
        string kubeConfig = Path.Combine(Settings.TempFolder, "far.kubeconfig");
        await File.WriteAllTextAsync(
            kubeConfig,
            Server().Replace(text, $"$1server: https://127.0.0.1:{proxy.Port}\n$1tls-server-name: {server.Host}")
        );
        string namespaceName = $"{BenchSet.Namespace}-far";
        string connection = $"-KubeConfig '{kubeConfig}' -Namespace {namespaceName}";
        using var session = new WarmSession();
        await BenchSet.KubectlAsync(null, "create", "namespace", namespaceName);
        try
        {
            session.Run(
                $"New-ConsulPetSet consul {connection} -Image {image} -Secure -StorageSize 1Gi -Wait; "
                    + $"Wait-ConsulPetSet consul {connection} -For Stable"
            );
            string token = await BenchSet.KubectlAsync(
                null,
                "-n",
                namespaceName,
                "get",
                "secret",
                "consul-token",
                "-o",
                "go-template={{.data.token | base64decode}}"
            );
            string[] membersArguments =
            [
                "--kubeconfig",
                kubeConfig,
                "-n",
                namespaceName,
                "exec",
                "consul-0",
                "--",
                "consul",
                "members",
                $"-token={token}",
            ];
            IReadOnlyList<double[]> medians = await Alternation.MeasureMediansAsync(
                Settings.Runs,
                [
                    new("reference", async () =>
                        [(await ChildProcess.RunAsync("kubectl", membersArguments)).Milliseconds]
                    ),
                    .. Commands.Select(row => new Candidate(row.Command, () =>
                        Task.FromResult(new[] { session.Time($"{row.Command} {connection}") })
                    )),
                ]
            );
            Report.PrintHeading($"An API server {RoundTripMilliseconds} ms away");
            foreach (((string command, int goal), double[] median) in Commands.Zip(medians.Skip(1)))
            {
                Report.Print(
                    new Row(command, "kubectl exec … consul members", medians[0][0], median[0], null)
                    {
                        GoalMilliseconds = (goal + 0.5) * RoundTripMilliseconds,
                    }
                );
            }

            double updateMilliseconds = session.Time(
                $"Update-ConsulPetSet consul {connection} -Image {otherImage} -SnapshotPath "
                    + $"'{Settings.TempFolder}' -Confirm:$false"
            );
            Report.Print(
                new Row("Update-ConsulPetSet -Image, once", string.Empty, null, updateMilliseconds, null)
                {
                    GoalMilliseconds = 37_000,
                }
            );
        }
        finally
        {
            await BenchSet.KubectlAsync(null, "delete", "namespace", namespaceName, "--wait=false");
        }
    }

    [GeneratedRegex(@"( +)server: ""?([^\s""]+)""?", RegexOptions.CultureInvariant)]
    private static partial Regex Server();
}
