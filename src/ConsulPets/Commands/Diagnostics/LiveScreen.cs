using System.Management.Automation.Host;
using ConsulPets.Diagnostics;

namespace ConsulPets.Commands;

/// <summary>
/// Draws on the alternate screen of a terminal. It has its own loop, so keys and resizing work while a request hangs.
/// </summary>
internal sealed class LiveScreen(PSHost host, bool isPlain)
{
    // The alternate screen, no cursor, and no wrapping, because some characters need two columns.
    private const string EnterScreen = "\u001b[?1049h\u001b[?25l\u001b[?7l";
    private const string LeaveScreen = "\u001b[?7h\u001b[?25h\u001b[?1049l";
    private const string Bold = "\u001b[1m";
    private static readonly TimeSpan RedrawInterval = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan MaxStateAge = TimeSpan.FromSeconds(5);

    private volatile ConsulPetSetState[] recentStates = [];

    /// <summary>Why the latest attempt to read the set failed.</summary>
    public string? Problem { get; set; }

    /// <summary>What the command waits for.</summary>
    public string? Goal { get; set; }

    public static bool IsAvailable(PSHost host) =>
        host is { Name: "ConsoleHost" or "Visual Studio Code Host", UI.SupportsVirtualTerminal: true }
        && !Console.IsOutputRedirected
        && Console.WindowWidth > 0;

    public void Show(ConsulPetSetState state)
    {
        recentStates = [.. recentStates.TakeLast(4), state];
        Problem = null;
    }

    /// <summary>
    /// Draws until the task ends or the user presses Q. Then it prints the last state on the normal screen.
    /// </summary>
    public async Task RunAsync(Task watchTask)
    {
        Console.Out.Write(EnterScreen);
        try
        {
            (string Text, int Width, int Height) lastFrame = default;
            while (!watchTask.IsCompleted && !IsQuitPressed())
            {
                (int width, int height) = (Console.WindowWidth - 1, Console.WindowHeight - 1);
                string footer = WatchFrame.Fit($"  Press q to quit. {Goal}", width);
                string text = string.Concat(
                    RenderLines(recentStates, width, height).Select(static line => $"{line}\u001b[K\r\n")
                );
                text = FormattableString.Invariant($"\u001b[H{text}\u001b[J\u001b[{height + 1}H{footer}");
                if (lastFrame != (text, width, height))
                {
                    lastFrame = (text, width, height);
                    Console.Out.Write(text);
                }

                await Task.WhenAny(watchTask, Task.Delay(RedrawInterval));
            }
        }
        finally
        {
            Console.Out.Write(LeaveScreen);
            IEnumerable<string> lines = RenderLines(
                [.. recentStates.TakeLast(1)],
                Console.WindowWidth - 1,
                Console.WindowHeight - 2
            );
            host.UI.WriteLine(string.Join(Environment.NewLine, lines));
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

    private IEnumerable<string> RenderLines(ConsulPetSetState[] states, int width, int height)
    {
        if (states is not [.., var latestState])
        {
            return [WatchFrame.Fit($"  {Problem ?? "Waiting for the first response."}", width)];
        }

        TimeSpan age = DateTime.UtcNow - latestState.Time.ToUniversalTime();
        string? problem = Problem;
        if (problem is null && age > MaxStateAge)
        {
            problem = FormattableString.Invariant($"No response for {age.TotalSeconds:0} seconds.");
        }
        return new WatchFrame(states, problem).Render(width, height).Select(Colorize);
    }

    private string Colorize(FrameLine line)
    {
        string color = line.Style switch
        {
            LineStyle.Heading => Bold,
            LineStyle.Good => "\u001b[32m",
            LineStyle.Notice => "\u001b[33m",
            LineStyle.Bad => "\u001b[91m",
            _ => string.Empty,
        };
        string emphasis = line.IsChanged ? Bold : string.Empty;
        return isPlain ? line.Text : $"{color}{emphasis}{line.Text}\u001b[0m";
    }
}
