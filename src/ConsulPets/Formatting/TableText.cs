using System.ComponentModel;
using System.Globalization;
using System.Management.Automation;

namespace ConsulPets.Formatting;

/// <summary>Text for table views and plans. module/ConsulPets.Format.ps1xml calls the public methods.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class TableText
{
    /// <summary>Returns the time since an object was created as kubectl writes it: 24s, 5m, 3h, 12d.</summary>
    public static string Age(DateTime created)
    {
        TimeSpan age = DateTime.UtcNow - created.ToUniversalTime();
        (double value, char unit) = age switch
        {
            { TotalSeconds: < 120 } => (Math.Max(0, age.TotalSeconds), 's'),
            { TotalMinutes: < 120 } => (age.TotalMinutes, 'm'),
            { TotalHours: < 48 } => (age.TotalHours, 'h'),
            _ => (age.TotalDays, 'd'),
        };
        return string.Create(CultureInfo.InvariantCulture, $"{Math.Floor(value):0}{unit}");
    }

    /// <summary>Returns a change in bytes with its sign: +3.5 kB, -12 B.</summary>
    public static string Growth(long bytes) =>
        Math.Abs(bytes) < 1000
            ? bytes.ToString("+0 B;-0 B;0", CultureInfo.InvariantCulture)
            : $"{(bytes < 0 ? '-' : '+')}{Size(Math.Abs(bytes))}";

    /// <summary>
    /// Returns the status of a server, and marks the canary. An object from a job has only the public properties.
    /// </summary>
    public static string Status(PSObject pet)
    {
        ArgumentNullException.ThrowIfNull(pet);
        return $"{pet.Properties[nameof(ConsulPet.Status)]?.Value}{(pet.BaseObject is ConsulPet { IsCanary: true } ? " (canary)" : null)}";
    }

    /// <summary>
    /// Returns the line below the status of a pet set. It is empty if there is no operation, or if the status names it.
    /// </summary>
    public static string Operation(PSObject set)
    {
        ArgumentNullException.ThrowIfNull(set);
        if (set.BaseObject is ConsulPetSet { PausedAfter: { } canary })
        {
            return $"\n(paused after {canary})";
        }

        return (
            $"{set.Properties[nameof(ConsulPetSet.Status)]?.Value}",
            $"{set.Properties[nameof(ConsulPetSet.Operation)]?.Value}"
        ) switch
        {
            (_, "") or (PetSetStatus.Updating, nameof(OperationKind.Update)) => string.Empty,
            (_, var operation) => $"\n({operation} is not complete)",
        };
    }

    /// <summary>Returns a share from 0 to 1 as a percentage and a bar of up to ten characters.</summary>
    public static string Share(double share) =>
        string.Create(
            CultureInfo.InvariantCulture,
            $"{share * 100, 3:0}% {new string('#', (int)Math.Round(Math.Clamp(share, 0, 1) * 10))}"
        );

    /// <summary>Returns a number of bytes in the largest unit that fits: 3.5 kB, 79.1 MB.</summary>
    public static string Size(long bytes)
    {
        (double value, string unit) = bytes switch
        {
            < 1_000_000 => (bytes / 1e3, "kB"),
            < 1_000_000_000 => (bytes / 1e6, "MB"),
            _ => (bytes / 1e9, "GB"),
        };
        return string.Create(CultureInfo.InvariantCulture, $"{value:0.0} {unit}");
    }

    /// <summary>
    /// Returns the changes of a revision in lines, with those of its first rollout if the set has returned to it.
    /// </summary>
    public static string History(ConsulRevision revision)
    {
        ArgumentNullException.ThrowIfNull(revision);
        List<string> lines =
        [
            .. revision.NeverCompleted ? ["never completed:"] : (string[])[],
            .. revision.Changes.Select(Short),
        ];
        if (revision.FirstRevision != revision.Revision)
        {
            string first = revision.FirstRevision is { } number
                ? FormattableString.Invariant($"was revision {number}")
                : "first ran";
            lines.Add(
                FormattableString.Invariant(
                    $"{first} at {revision.FirstTime:yyyy-MM-dd HH:mm}{(revision.FirstChanges.Length > 0 ? ":" : null)}"
                )
            );
            lines.AddRange(revision.FirstChanges.Select(Short));
        }

        return string.Join('\n', lines);

        // The table has a column for the image.
        static string Short(string change) =>
            change.StartsWith($"{SetupKey.Image} ", StringComparison.Ordinal) ? $"{SetupKey.Image}" : change;
    }

    /// <summary>Returns a plan as -WhatIf shows it, with one line for each step.</summary>
    internal static string Plan(string headline, IReadOnlyList<ConsulPetStep> steps) =>
        string.Join(
            '\n',
            steps
                .Select(
                    static (step, index) =>
                        FormattableString.Invariant(
                            $"  {index + 1} {step.Action} {step.Target} ({step.Reason}){Quorum(step)}"
                        )
                )
                .Prepend(headline)
        );

    /// <summary>
    /// Breaks the lines of a plan between words, so that it fits the columns. A command to paste and the quorum of a
    /// step stay whole.
    /// </summary>
    internal static string Fit(string plan, int columns) =>
        string.Join(
            '\n',
            plan.Split('\n').SelectMany((line, index) => Lines(line, index == 0 ? "What if: ".Length : 0, columns))
        );

    private static IEnumerable<string> Lines(string text, int taken, int columns)
    {
        // A part of a command would lack its namespace and its context.
        if (text.TrimStart().StartsWith("kubectl ", StringComparison.Ordinal))
        {
            yield return text;
            yield break;
        }

        const string Indent = "      ";
        int whole = text.IndexOf("run: ", StringComparison.Ordinal) is >= 0 and var run
            ? run + "run:".Length
            : text.LastIndexOf(")  ", StringComparison.Ordinal) + 2;
        string[] words = whole > 1 ? [.. text[..whole].Split(' '), text[(whole + 1)..]] : text.Split(' ');
        string line = words[0];
        foreach (string word in words[1..])
        {
            if (taken + line.Length + 1 + word.Length >= columns && line.Trim().Length > 0)
            {
                yield return line.TrimEnd();
                (line, taken) = (Indent + word, 0);
            }
            else
            {
                line += line == Indent ? word : $" {word}";
            }
        }

        yield return line;
    }

    private static string Quorum(ConsulPetStep step)
    {
        (int before, int after) = (Math.Max(0, step.ToleranceBefore ?? 0), Math.Max(0, step.ToleranceAfter ?? 0));
        string?[] changes =
        [
            step.VotersBefore == step.VotersAfter
                ? null
                : FormattableString.Invariant($"{step.VotersBefore} -> {step.VotersAfter} voters"),
            before == after ? null : FormattableString.Invariant($"tolerance {before} -> {after}"),
        ];
        return step.VotersBefore is null ? string.Empty : $"  {string.Join(", ", changes.OfType<string>())}".TrimEnd();
    }
}
