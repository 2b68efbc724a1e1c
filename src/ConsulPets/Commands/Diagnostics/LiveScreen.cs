using System.Management.Automation.Host;
using ConsulPets.Diagnostics;

namespace ConsulPets.Commands;

/// <summary>
/// Draws on the alternate screen of a terminal. It has its own loop, so keys and resizing work while a request hangs.
/// </summary>
internal sealed class LiveScreen(PSHost host, bool isPlain)
{
    // The alternate screen, no cursor, and no wrapping, because some characters need two columns.
    private const string Enter = "\u001b[?1049h\u001b[?25l\u001b[?7l";
    private const string Leave = "\u001b[?7h\u001b[?25h\u001b[?1049l";
    private const string Bold = "\u001b[1m";
    private static readonly TimeSpan Tick = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan Outdated = TimeSpan.FromSeconds(5);

    private volatile ConsulPetSetState[] recent = [];

    /// <summary>Why the latest attempt to read the set failed.</summary>
    public string? Problem { get; set; }

    /// <summary>What the command waits for.</summary>
    public string? Goal { get; set; }

    public static bool IsAvailable(PSHost host) =>
        host is { Name: "ConsoleHost" or "Visual Studio Code Host", UI.SupportsVirtualTerminal: true }
        && !Console.IsOutputRedirected
        && Console.WindowWidth > 0;

    public void Show(ConsulPetSetState state) => (recent, Problem) = ([.. recent.TakeLast(4), state], null);

    /// <summary>
    /// Draws until the task ends or the user presses Q. Then it prints the last state on the normal screen.
    /// </summary>
    public async Task RunAsync(Task until)
    {
        Console.Out.Write(Enter);
        try
        {
            (string Text, int Width, int Height) drawn = default;
            while (!until.IsCompleted && !IsQuitPressed())
            {
                (int width, int height) = (Console.WindowWidth - 1, Console.WindowHeight - 1);
                string footer = WatchFrame.Fit($"  Press q to quit. {Goal}", width);
                string text = string.Concat(Lines(recent, width, height).Select(static line => $"{line}\u001b[K\r\n"));
                text = FormattableString.Invariant($"\u001b[H{text}\u001b[J\u001b[{height + 1}H{footer}");
                if (drawn != (text, width, height))
                {
                    drawn = (text, width, height);
                    Console.Out.Write(text);
                }

                await Task.WhenAny(until, Task.Delay(Tick));
            }
        }
        finally
        {
            Console.Out.Write(Leave);
            host.UI.WriteLine(
                string.Join(
                    Environment.NewLine,
                    Lines([.. recent.TakeLast(1)], Console.WindowWidth - 1, Console.WindowHeight - 2)
                )
            );
        }
    }

    private static bool IsQuitPressed()
    {
        while (!Console.IsInputRedirected && Console.KeyAvailable)
        {
            if (Console.ReadKey(intercept: true).KeyChar is 'q' or 'Q')
            {
                return true;
            }
        }

        return false;
    }

    private IEnumerable<string> Lines(ConsulPetSetState[] states, int width, int height)
    {
        if (states is not [.., var last])
        {
            return [WatchFrame.Fit($"  {Problem ?? "Waiting for the first response."}", width)];
        }

        TimeSpan age = DateTime.UtcNow - last.Time.ToUniversalTime();
        string? problem = Problem
            ?? (age > Outdated ? FormattableString.Invariant($"No response for {age.TotalSeconds:0} seconds.") : null);
        return new WatchFrame(states, problem).Lines(width, height).Select(Paint);
    }

    private string Paint(FrameLine line)
    {
        string color = line.Style switch
        {
            LineStyle.Heading => Bold,
            LineStyle.Good => "\u001b[32m",
            LineStyle.Notice => "\u001b[33m",
            LineStyle.Bad => "\u001b[91m",
            _ => string.Empty,
        };
        return isPlain ? line.Text : $"{color}{(line.IsChanged ? Bold : null)}{line.Text}\u001b[0m";
    }
}
