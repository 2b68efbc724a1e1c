using System.Text.RegularExpressions;

namespace ConsulPets.Observing;

/// <summary>
/// The forms in which drivers, languages, and tools print secrets. A match is likely enough to hide a value, but not
/// to reject a setting.
/// </summary>
internal static partial class LoggedSecrets
{
    // Each repetition before a possible mismatch has a bound, so that the time is linear in the length of a line.
    private const RegexOptions Options =
        RegexOptions.CultureInvariant
        | RegexOptions.ExplicitCapture
        | RegexOptions.Multiline
        | RegexOptions.IgnorePatternWhitespace;

    private const string Password = "(?i:pass(word|wd|phrase|code)|pswd|pwd(?!=/))";
    private const string Token =
        @"(?i:token|secret[_-]?id|client[_-]?secret|(access|api|app|auth|hmac|master|secret|signing)[ _-]?key)";
    private const string Name = $"""
        ({Password} | {Token} | (?i:secret|signature|authorization|credentials?|jwt|(php|j)sess(ion)?id)
        | (?i:(?<!by|com|sur)pass | (?<![a-z])(pw|sig|auth)))
        """;

    // JSON inside a string has backslashes before its quotation marks.
    private const string Quote = """(\\{0,16}["'])""";
    private const string Quoted = $$"""(?<quote>{{Quote}}) (?<value>(?>((?!\k<quote>)\\?.){0,4096})) \k<quote>""";

    // What an error says about a secret, in the place of its value.
    private const string Status = """
        (?i:yes|no|none|nil|null|true|false|undefined|empty|missing|required|invalid|incorrect|wrong|expired|unknown
        |failed|denied|(en|dis)abled|unauthorized|forbidden|mismatch|timeout|eof|basic|bearer|sig[a-z]{3,4})\b
        """;
    private const string Bare = $$"""(?!{{Status}}|Some\(|[<({\[:=>]) (?<value>(?>[^\s"'\\]{3,4096}[^\s"'\\,;)}\]]))""";

    // Such as "expired", "ACL", and "AccessDenied".
    private const string Word = """([a-z-]{1,20}|[A-Z_]{1,20}|([A-Z][a-z]{1,20}){1,8}) [.,:;)]? ([\s"'\\]|$)""";
    private const string Random = @"(?=[\w+/.~-]{0,64}\d) (?<value>[\w+~-][\w+/.~-]{14,}[\w+/~-]=*)";

    private static readonly Regex[] Patterns = [AddressPattern(), FieldPattern(), SentencePattern(), PrefixPattern()];

    /// <param name="replacement">Receives each match, whose group 'value' is the secret.</param>
    public static string Replace(string text, MatchEvaluator replacement)
    {
        foreach (Regex pattern in Patterns)
        {
            text = pattern.Replace(text, replacement);
        }

        return text;
    }

    [GeneratedRegex(
        """
            ://[^\s/:"\[]{0,128}: (?!\d{1,5}[/?,]) (?<value>[^\s"]{1,256}) @(?!sha256:)    # any password in a URL
            | (?<!https?)://\w{1,64}: (?<value>\d{1,5}/[^\s"=]{1,256}) @(?!sha256:)       # one that starts like a port
            | :// (?<value>[\w-]{16,256}) @                                               # a token as the user
            | :(?<=(^|[\s"'=(])[\w.@-]{1,64}:) (?!//|oracle:) (?<value>[^\s"]{1,256})     # Go, and no scheme
                @((tcp[46]?|unix|cloudsql)?\( | /\w | (?!sha256:)[\w.-]{1,128}:\d{2,5}/)
            | :(thin|oci8?):\w{1,64}/ (?<value>\S{1,256}) @                               # Oracle
            | /(?<=(^|[\s"'=])\w{1,64}/) (?<value>[^\s/]{1,256}) @(// | \( | [\w.-]{1,128}:\d{2,5}[/:])
            | /(hooks\.slack\.com/services/|discord\.com/api/webhooks/|api\.telegram\.org/bot) (?<value>[\w/:-]+)
            | [?&](key|code)= (?<value>[\w%-]{16,})
            """,
        Options
    )]
    private static partial Regex AddressPattern();

    [GeneratedRegex(
        $$$"""
            {{{Password}}} (
                =\{ (?<value>(\}\}|[^}\n]){1,256}) \}                                     # ODBC
                | =(?<=;\ ?\w{3,10}=) (?<value>[^;="'\n]{1,128}) ;                        # ADO.NET
                | :\ (?![a-zA-Z][a-z]{0,20}\ (?!for\ |\w{1,32}[:=])[a-z]) {{{Bare}}} (?<!:) # no sentence follows
            )
            | {{{Token}}} :\ (?!{{{Word}}}) {{{Bare}}} (?<!:)
            | {{{Name}}} (
                {{{Quote}}}?\]?\ ?(=>|[=:])\ ? (b|u|Some\(|\[|\[\]string\{)? {{{Quoted}}} # maps of most languages
                | '(?<=\(b?'[\w-]{1,64}'),\ b? {{{Quoted}}}                               # a tuple of Python
                | [:=]\[ ((Bearer|Basic|Token)\ )? (?<value>[^\[\]\n]{1,4096}) \]         # headers of Go and Java
                | > (?<value>(?>[^<\n]{1,4096})) </                                       # XML
                | ":\ ? (?<value>\d{4,})
                | (= | \]?\ ?=>\ ? | :(?<!image\ \\?"[\w./:-]{1,256})(?!v?\d{1,5}\b|latest\b|/)) {{{Bare}}}
            )
            """,
        Options
    )]
    private static partial Regex FieldPattern();

    [GeneratedRegex(
        $$"""
            (?i:authorization):\ (?i:token|bearer|basic|apikey|negotiate|ntlm)\ {{Bare}}
            | (?i:authorization):\ \[hidden\]\ (?!{{Word}}) {{Bare}}
            | ([Bb]earer|Basic)\ (?!{{Word}}|realm=|error=) (?<value>[\w+/.~-]{8,}=*)
            | (?i:cookie){{Quote}}?[:=]\ ?\[?{{Quote}}? (?<value>[\w.-]{1,64}=(;\ |[^\s"'\\\]])+)
            | {{Token}} (\ (is|was|provided):?)?\ [(\[]?{{Quote}}? {{Random}}
            | ({{Password}}(\ is|\ was)? | (?i:identified\ by))\ ({{Quoted}} | (?=[^\s=]{0,64}\d) {{Bare}})
            | (mysql\w{0,8}\ (\S{1,64}\ ){0,12}-p | redis-cli\ (\S{1,64}\ ){0,12}-a\ | sshpass\ -p\ ?
                | --pass\ | requirepass\ ) ({{Quoted}} | {{Bare}})
            """,
        Options
    )]
    private static partial Regex SentencePattern();

    [GeneratedRegex(
        """
            \b(?<value>
                [sbr]\.(?![a-z]{0,32}([A-Z][a-z]{2,32}){1,16}\b)[A-Za-z0-9]{24}[\w-]*     # Vault, but not a method
                | (hvr|ya29|SG)\.[\w.-]{20,}                                              # Vault, Google, SendGrid
                | (gh[pousr]_|npm_|hf_|[sr]k_(live|test)_|whsec_|dop_v1_|shpat_|sk-)[A-Za-z0-9]{16,}
                | (github_pat_|gl(pat|rt|dt)-|glsa_|xox[a-z]-|xapp-|sk-(proj|ant)-|AIza|GOCSPX-|dckr_pat_)[\w-]{16,}
                | A[KS]IA[A-Z0-9]{16,}                                                    # AWS
            )
            | BEGIN\ [A-Z ]{0,16}PRIVATE\ KEY(\ BLOCK)?----- (?<value>[^"\n]+)            # a key without its end
            """,
        Options
    )]
    private static partial Regex PrefixPattern();
}
