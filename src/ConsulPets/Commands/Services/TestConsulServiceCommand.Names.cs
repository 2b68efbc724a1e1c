using ConsulPets.Engine.Services;
using ConsulPets.Services;

namespace ConsulPets.Commands;

/// <content>Several names, and wildcards.</content>
public sealed partial class TestConsulServiceCommand
{
    private readonly HashSet<string> questionsOfResults = [];
    private readonly HashSet<string> questionsOfInput = [];

    private bool HasSeveralNames => Name is { Length: > 1 };

    private string?[] GetNames(ServiceRow? row, bool hasSubject)
    {
        if (hasSubject)
        {
            return HasSeveralNames ? [.. Name!] : [Name?.FirstOrDefault()];
        }

        // Empty input must not pass for a check of all services.
        bool hasInput = MyInvocation.ExpectingInput || WasSpecified(nameof(InputObject));
        return [hasInput ? row?.ReadCell(nameof(Name))?.Text : "*"];
    }

    // All results and instances of a service ask the same question, and several patterns can match the same service.
    private bool IsNewQuestion(ServiceArgument subject, ServiceArgument? caller, ServiceRow? row)
    {
        bool isResult = row is { IsResult: true } || InputObject?.BaseObject is ConsulServiceInstance;
        HashSet<string> questions = isResult ? questionsOfResults : questionsOfInput;
        return questions.Add(
            string.Join('\n', subject.Text, caller?.Text, callerPod?.Text, PetSet, Namespace, Context, KubeConfig)
        );
    }

    private async Task CheckMatchesAsync(ServicePattern pattern, ServiceArgument? caller, ServiceRow? row)
    {
        ServiceSource? source = caller?.ParseSource();
        ClusterConnection cluster = await OpenAsync();
        ObservedWorkload set = await Resolver.FindOnePetSetAsync(cluster, PetSet);
        var checker = new ServiceChecker(cluster, set, StopToken);
        if (row is not null && source is null)
        {
            await RefuseOverlookedCallerAsync(checker, row);
        }

        ServiceSelection selection = await checker.SelectAsync(pattern);
        foreach (string name in selection.Names)
        {
            // No further service can change the answer.
            if (Quiet && hasFailed)
            {
                return;
            }

            var subject = new ServiceArgument(name, "the catalog") { IsRegistered = true };
            if (name == pattern.Text || IsNewQuestion(subject, caller, row))
            {
                await CheckAsync(subject, isPod: false, caller, row: null);
            }
        }

        if (selection.Summary is { } summary)
        {
            await WriteResultsAsync([summary], pattern.Text, source);
        }
    }
}
