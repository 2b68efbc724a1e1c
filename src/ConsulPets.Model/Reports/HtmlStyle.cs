namespace ConsulPets.Reports;

/// <summary>
/// The style sheet of <see cref="HtmlReport"/>. Each result of a check is a class that sets the color.
/// </summary>
internal static class HtmlStyle
{
    private const string HeaderAccent = "border-left: 6px solid var(--tone); padding-left: 1rem;";
    private const string BadgeShape = "padding: .15em .75em; border-radius: 1em;";
    private const string CardBorder = "border: 1px solid var(--line); border-radius: 8px;";
    private const string SignCircle = "width: 1.6rem; line-height: 1.6rem; border-radius: 50%;";
    private const string BarStripes = "repeating-linear-gradient(90deg, #000 0 8px, transparent 8px 10px)";
    private const string VolumeLid = "position: absolute; inset: -1px -1px auto; height: 16px;";
    private const string VolumeConnector = "position: absolute; left: 50%; top: -15px; height: 23px;";
    private const string CheckGrid = "display: grid; grid-template-columns: 15rem 1fr; gap: .4rem 1rem;";

    public const string Text = $$"""
        :root {
          color-scheme: light dark; print-color-adjust: exact;
          --page: #f6f7f9; --card: #fff; --node: #eaedf2; --line: #c9d0da; --text: #1a2230; --note: #556072;
          --good: #14713a; --warn: #8a5700; --bad: #bb2230; --unknown: #6843b8; --leader: #1f56c4;
        }
        @media screen and (prefers-color-scheme: dark) {
          :root {
            --page: #10141b; --card: #1e2530; --node: #161c25; --line: #3b4656; --text: #e7ebf1; --note: #a0abbb;
            --good: #62d48c; --warn: #efbb55; --bad: #ff8f95; --unknown: #c0a6ff; --leader: #8cb4ff;
          }
        }
        .Passed { --tone: var(--good); }
        .Warning { --tone: var(--warn); }
        .Failed { --tone: var(--bad); }
        .Unknown { --tone: var(--unknown); }
        .Skipped { --tone: var(--note); }
        * { box-sizing: border-box; margin: 0; min-width: 0; }
        body {
          max-width: 72rem; margin: auto; padding: clamp(1rem, 3vw, 2rem); overflow-wrap: anywhere;
          background: var(--page); color: var(--text); font: 15px/1.5 system-ui, sans-serif;
        }
        nav, .facts, .nodes, .servers, .unused { display: flex; flex-wrap: wrap; gap: .75rem; }
        nav, article { margin-bottom: 2rem; }
        header a { font-size: .88rem; }
        header { display: grid; gap: .25rem; {{HeaderAccent}} margin-bottom: 1.5rem; }
        h1 { font-size: clamp(1.4rem, 4vw, 2rem); }
        h1 .badge { font-size: 1rem; }
        h2 { font-size: 1.15rem; margin: 1.75rem 0 .6rem; }
        h3, h4 { font-size: 1rem; }
        .note { color: var(--note); font-size: .82rem; }
        .state { color: var(--tone); font-weight: 600; }
        .badge {
          display: inline-block; {{BadgeShape}} vertical-align: middle; font-size: .78rem; font-weight: 600;
          color: var(--tone); background: color-mix(in srgb, var(--tone) 12%, var(--card));
        }
        .leader { color: var(--card); background: var(--leader); }
        .facts div, .server, .check, .volume { background: var(--card); {{CardBorder}} padding: .7rem .9rem; }
        .facts div { flex: 1 1 9rem; color: var(--tone); border-color: var(--tone, var(--line)); }
        dd { font-size: 1.05rem; font-weight: 600; }
        .node, .stack, .server { display: flex; flex-direction: column; }
        .node, .check { break-inside: avoid; }
        .node {
          flex: var(--servers) 1 calc(var(--servers) * 17rem); gap: .6rem; padding: .75rem;
          background: var(--node); border: 1px solid var(--line); border-radius: 14px;
        }
        .servers, .server, h4 { flex: 1; }
        .stack { flex: 1 1 14rem; }
        .server { border: 2px solid var(--tone); gap: .25rem; }
        .server .state { font-size: .88rem; font-weight: 400; }
        .row { display: flex; align-items: center; justify-content: space-between; gap: .5rem; }
        .sign { flex: none; {{SignCircle}} text-align: center; background: var(--tone); color: var(--card); }
        .lag { margin-top: auto; padding-top: .4rem; font-size: .82rem; }
        .bar { background: var(--line); mask: {{BarStripes}}; height: 10px; }
        .bar div { background: var(--tone); height: 100%; }
        .volume {
          position: relative; align-self: center; min-width: 10rem; min-height: 4.3rem; padding: 20px 1rem 8px;
          border-color: var(--note); border-radius: 50% / 9px; text-align: center; font-size: .82rem;
        }
        .volume::before { content: ""; {{VolumeLid}} border: inherit; border-radius: 50%; }
        .stack .volume { margin-top: 14px; }
        .stack .volume::after { content: ""; {{VolumeConnector}} border-left: inherit; }
        .absent { background: none; border: 1px dashed var(--note); color: var(--note); }
        .unused { align-items: center; margin-top: .75rem; }
        .check { {{CheckGrid}} margin-top: .5rem; border-left: 4px solid var(--tone); }
        .check h3 { font-size: .92rem; }
        .check .badge { min-width: 5.4rem; margin-right: .25rem; text-align: center; }
        code {
          display: block; margin-top: .5rem; padding: .5rem .7rem; border-radius: 6px; background: var(--node);
          font: .82rem/1.5 ui-monospace, Consolas, monospace; white-space: pre-wrap; user-select: all;
        }
        summary { cursor: pointer; }
        article > details > summary { margin-top: 1.25rem; color: var(--note); }
        @media (max-width: 44rem) { .check { grid-template-columns: 1fr; } }
        """;
}
