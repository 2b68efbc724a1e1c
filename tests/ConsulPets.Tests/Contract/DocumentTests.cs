using System.Management.Automation;
using System.Management.Automation.Language;
using System.Text.RegularExpressions;

namespace ConsulPets.Tests.Contract;

/// <summary>Examples and links in the documentation.</summary>
public sealed partial class DocumentTests
{
    public static TheoryData<string> Documents
    {
        get
        {
            var documents = new TheoryData<string>
            {
                "README.md",
                "CHANGELOG.md",
                "CONTRIBUTING.md",
                "SECURITY.md",
                "tests/benchmarks/README.md",
                "tests/cluster/README.md",
                "tests/README.md",
                "tests/released/README.md",
                ".github/RELEASING.md",
                "src/ConsulPets/README.md",
                "src/ConsulPets.Engine/README.md",
                "src/ConsulPets.Model/README.md",
                "src/ConsulPets.Model/Diagnostics/README.md",
                "src/ConsulPets.Model/Operations/README.md",
                "src/ConsulPets.Sandbox/README.md",
            };
            foreach (
                string page in Directory
                    .EnumerateFiles(Repository.PathOf("docs"), "*.md", SearchOption.AllDirectories)
                    .Order()
            )
            {
                documents.Add(Path.GetRelativePath(Repository.Root, page));
            }

            return documents;
        }
    }

    [Fact]
    public void Client_agents_of_the_runbook_request_CPU_and_memory()
    {
        string runbook = File.ReadAllText(Repository.PathOf("docs", "runbooks", "connect-applications.md"));
        string[] manifests = runbook.Split("kind: DaemonSet")[1..];

        Assert.NotEmpty(manifests);
        Assert.All(manifests, static manifest => Assert.Matches(@"requests: \{ cpu: \w+, memory: \w+", manifest));
    }

    [Theory]
    [MemberData(nameof(Documents))]
    public void Examples_use_existing_cmdlets_and_parameters(string document)
    {
        foreach (CommandAst command in FindCommands(document))
        {
            string name = command.GetCommandName();
            CmdletInfo? cmdlet = ExportedCommands.Cmdlets.FirstOrDefault(candidate => candidate.Name == name);
            Assert.True(cmdlet is not null, $"{document} names {name}, which is not exported");
            Assert.All(command.CommandElements.OfType<CommandParameterAst>(), parameter =>
                Assert.True(
                    cmdlet.Parameters.ContainsKey(parameter.ParameterName)
                        || cmdlet.Parameters.Values.Any(known =>
                            known.Aliases.Contains(parameter.ParameterName, StringComparer.OrdinalIgnoreCase)
                        ),
                    $"{document}: {name} has no -{parameter.ParameterName}"
                )
            );
        }
    }

    [Fact]
    public void Arguments_of_examples_can_be_bound()
    {
        using var shell = new Shell();
        string[] documents = [.. (IEnumerable<string>)Documents];
        Assert.True(documents.SelectMany(FindCommands).Count() > 300);

        IEnumerable<string> problems =
            from document in documents
            from command in FindCommands(document)
            from problem in Bind(shell, command)
            select $"{document}: {command}: {problem}";
        string report = string.Join('\n', problems);
        Assert.True(report.Length == 0, report);
    }

    [Theory]
    [InlineData("Get-ConsulPetSet consul too many")]
    [InlineData("New-ConsulPetSet consul -Manifest consul.yaml -Secure")]
    [InlineData("Find-StalePet consul -Kind Service, Typo")]
    [InlineData("Invoke-ConsulApi kv/a consul -Method Typo")]
    [InlineData("Resize-ConsulPetSet consul five")]
    public void Wrong_example_cannot_be_bound(string example)
    {
        using var shell = new Shell();
        Assert.NotEmpty(Bind(shell, ParseCommands(example).Single()));
    }

    [Fact]
    public void Command_table_lists_all_cmdlets() =>
        Assert.Equal(
            ExportedCommands.Cmdlets.Select(static cmdlet => cmdlet.Name).Order(),
            CmdletRow()
                .Matches(File.ReadAllText(Repository.PathOf("docs", "commands.md")))
                .Select(static row => row.Groups[1].Value)
                .Order()
        );

    // build.ps1 cuts longer release notes, and then refers to the changelog for the rest.
    [Fact]
    public void Upgrade_steps_and_security_notes_of_each_release_fit_into_a_package()
    {
        string[] releases = File.ReadAllText(Repository.PathOf("CHANGELOG.md")).Split("\n## ")[1..];
        Assert.NotEmpty(releases);
        Assert.All(
            releases.Select(static release =>
                release.Split(["\n### Added", "\n### Changed", "\n### Fixed"], 2, StringSplitOptions.None)[0]
            ),
            static release =>
                Assert.True(release.Length <= 9_000, $"{release.Split('\n')[0]} has {release.Length} characters")
        );
    }

    [Fact]
    public void Releases_begin_with_at_most_five_highlights()
    {
        IEnumerable<string> releases = File.ReadAllText(Repository.PathOf("CHANGELOG.md"))
            .Split("\n## ")[1..]
            .TakeWhile(static release => !release.StartsWith("[0.10.0]", StringComparison.Ordinal))
            .Where(static release => release.Contains("\n### ", StringComparison.Ordinal));

        Assert.NotEmpty(releases);
        Assert.All(releases, static release =>
        {
            string firstSection = release.Split("\n### ")[1];
            Assert.StartsWith("Highlights\n", firstSection, StringComparison.Ordinal);
            Assert.InRange(firstSection.Split("\n- ").Length - 1, 1, 5);
        });
    }

    [Fact]
    public void Table_of_labels_and_annotations_has_the_names_in_the_code()
    {
        // The module only reads these names, which early versions have written.
        string[] retiredNames = ["authority", "certificate-turning"];
        IEnumerable<string> names =
            from file in Directory.EnumerateFiles(Repository.PathOf("src"), "*.cs", SearchOption.AllDirectories)
            from name in LabelInCode().Matches(File.ReadAllText(file))
            select name.Groups[1].Value;
        IEnumerable<string> documentedNames =
            from row in File.ReadLines(Repository.PathOf("docs", "labels.md"))
            where row.StartsWith("| `", StringComparison.Ordinal)
            from name in row.Split('|')[1].Split(',')
            select name.Split('`')[1];

        Assert.Equal(names.Except(retiredNames).Order(), documentedNames.Order());
    }

    // The scenarios that run these blocks need a cluster, so they would notice a missing name much later.
    [Fact]
    public void Blocks_that_scenarios_select_exist()
    {
        HashSet<string> names =
        [
            .. ((IEnumerable<string>)Documents).SelectMany(Document.ReadBlocks).Select(static block => block.Name),
        ];
        string scenarios = Repository.PathOf("tests", "ConsulPets.Cluster.Tests");
        HashSet<string> selectedNames =
        [
            .. from file in Directory.EnumerateFiles(scenarios, "*.cs", SearchOption.AllDirectories)
            from selection in BlockSelection().Matches(File.ReadAllText(file))
            select selection.Groups["name"].Value,
        ];

        Assert.True(selectedNames.Count > 50, $"only {selectedNames.Count} names were found");
        Assert.Empty(selectedNames.Except(names));
    }

    [Fact]
    public void Examples_use_the_default_image()
    {
        using var shell = new Shell();
        string image = shell.Ok("[ConsulPets.Commands.NewConsulPetSetCommand]::new().Image").Output.Single().ToString();
        IEnumerable<string> pages = Directory
            .EnumerateFiles(Repository.PathOf("docs"), "*.md", SearchOption.AllDirectories)
            .Append(Repository.PathOf("README.md"));
        Assert.Equal(
            [image],
            pages
                .SelectMany(static page =>
                    ConsulImage().Matches(SampleOutput().Replace(File.ReadAllText(page), string.Empty))
                )
                .Select(static match => match.Value)
                .Distinct()
        );
    }

    [Theory]
    [MemberData(nameof(Documents))]
    public void Shell_examples_use_existing_paths(string document)
    {
        IEnumerable<string> examples = ShellBlock()
            .Matches(File.ReadAllText(Repository.PathOf(document)))
            .Select(static block => block.Value);
        Assert.All(
            examples.SelectMany(static example => RepositoryPath().Matches(example)).Select(static path => path.Value),
            path => Assert.True(Path.Exists(Repository.PathOf(path)), $"{document} uses {path}, which does not exist")
        );
    }

    [Theory]
    [MemberData(nameof(Documents))]
    public void Links_lead_to_existing_files_and_headings(string document)
    {
        string file = Repository.PathOf(document);
        Assert.All(FileLink().Matches(File.ReadAllText(file)), link =>
        {
            string target =
                link.Groups["file"].Length == 0
                    ? file
                    : Path.Combine(Path.GetDirectoryName(file)!, link.Groups["file"].Value);
            Assert.True(
                Path.Exists(target)
                    && (!link.Groups["anchor"].Success || Anchors(target).Contains(link.Groups["anchor"].Value)),
                $"{document} links to {link.Value[1..]}, which is not there"
            );
        });
    }

    [Fact]
    public void Pages_that_the_code_names_exist()
    {
        string[] pages =
        [
            .. Directory
                .EnumerateFiles(Repository.PathOf("src"), "*.cs", SearchOption.AllDirectories)
                .SelectMany(static file => PagePath().Matches(File.ReadAllText(file)))
                .Select(static match => match.Value)
                .Distinct(),
        ];

        Assert.NotEmpty(pages);
        Assert.All(pages, static page => Assert.True(File.Exists(Repository.PathOf(page)), $"{page} does not exist"));
    }

    [Fact]
    public void Index_links_to_each_guide_and_runbook()
    {
        string index = File.ReadAllText(Repository.PathOf("docs", "README.md"));
        IEnumerable<string> pages = Directory
            .EnumerateFiles(Repository.PathOf("docs"), "*.md")
            .Select(static page => Path.GetFileName(page))
            .Concat(
                Directory
                    .EnumerateFiles(Repository.PathOf("docs", "runbooks"))
                    .Select(static page => $"runbooks/{Path.GetFileName(page)}")
            );
        Assert.Equal(
            ["README.md"],
            pages.Except(FileLink().Matches(index).Select(static link => link.Groups["file"].Value))
        );
    }

    private static IEnumerable<CommandAst> FindCommands(string document) =>
        PowerShellBlock()
            .Matches(File.ReadAllText(Repository.PathOf(document)))
            .SelectMany(static block => ParseCommands(block.Groups[1].Value));

    // Returns the commands whose names belong to this module.
    private static IEnumerable<CommandAst> ParseCommands(string example)
    {
        ScriptBlockAst script = Parser.ParseInput(example, out _, out ParseError[] errors);
        Assert.True(errors.Length == 0, $"{errors.FirstOrDefault()?.Message}\n{example}");
        return script
            .FindAll(static node => node is CommandAst, searchNestedScriptBlocks: true)
            .Cast<CommandAst>()
            .Where(static command => ModuleCommand().IsMatch(command.GetCommandName() ?? string.Empty));
    }

    // Returns the problems with positions, parameter sets, and literal values.
    private static List<string> Bind(Shell shell, CommandAst command)
    {
        const string Script =
            "[System.Management.Automation.Language.StaticParameterBinder]::BindCommand($command, $true)";

        // The static binder takes a splatted variable for a positional argument.
        IEnumerable<CommandElementAst> elements = command.CommandElements.Where(static element =>
            element is not VariableExpressionAst { Splatted: true }
        );
        CommandAst withoutSplatting = ParseCommands(string.Join(' ', elements)).First();
        var binding = (StaticBindingResult)shell.Ok(Script, ("command", withoutSplatting)).Output.Single().BaseObject;
        List<string> problems =
        [
            .. from error in binding.BindingExceptions.Values
            let errorId = error.BindingException.ErrorRecord.FullyQualifiedErrorId
            where errorId != "AmbiguousParameterSet" || !DependsOnUnknownType(command)
            select error.BindingException.Message,
        ];

        // The static binder gives a positional argument to the parameter of each possible parameter set.
        CmdletInfo cmdlet = ExportedCommands.Find(command.GetCommandName());
        problems.AddRange(
            from argument in binding.BoundParameters
            from literal in FindLiterals(argument.Value.Value)
            group cmdlet.ResolveParameter(argument.Key) by literal into parameters
            where !parameters.Any(parameter => Accepts(parameter, parameters.Key.Value))
            select $"-{parameters.First().Name} does not accept {parameters.Key}"
        );
        return problems;
    }

    private static IEnumerable<ConstantExpressionAst> FindLiterals(Ast argument)
    {
        IEnumerable<Ast> values = argument is ArrayLiteralAst list ? list.Elements : [argument];
        return values.OfType<ConstantExpressionAst>();
    }

    // These commands select their parameter set by the type of the snapshot, which is a path or an object.
    private static bool DependsOnUnknownType(CommandAst command)
    {
        if (command.GetCommandName() is not ("Restore-ConsulSnapshot" or "Test-ConsulSnapshot"))
        {
            return false;
        }

        bool hasInput = command.Parent is PipelineAst pipeline && pipeline.PipelineElements[0] != command;
        return hasInput || command.CommandElements is [_, MemberExpressionAst or VariableExpressionAst, ..];
    }

    private static bool Accepts(ParameterMetadata parameter, object value)
    {
        if (parameter.Attributes.OfType<ValidateSetAttribute>().SingleOrDefault() is { } set)
        {
            return set.ValidValues.Contains($"{value}", StringComparer.OrdinalIgnoreCase);
        }

        return parameter.Attributes.OfType<ArgumentTransformationAttribute>().Any()
            || LanguagePrimitives.TryConvertTo(value, parameter.ParameterType, out _);
    }

    // GitHub derives the anchor of a heading in this way.
    private static IEnumerable<string> Anchors(string page) =>
        Heading()
            .Matches(File.ReadAllText(page))
            .Select(static heading => heading.Groups[1].Value.Replace(' ', '-'))
            .Select(static heading =>
                string.Concat(
                    heading.Where(static c => char.IsLetterOrDigit(c) || c is '-' or '_').Select(char.ToLowerInvariant)
                )
            );

    [GeneratedRegex(@"^\w+-(Consul|StalePet|PetSet)", RegexOptions.CultureInvariant)]
    private static partial Regex ModuleCommand();

    [GeneratedRegex(@"""consulpets\.io/([a-z-]+)""", RegexOptions.CultureInvariant)]
    private static partial Regex LabelInCode();

    [GeneratedRegex(
        @"(\b[bB]locks\[|Block\([^,()]+, |\b(Step|Example|DocumentedPolicy)\()""(?<name>[^""]+)""",
        RegexOptions.CultureInvariant
    )]
    private static partial Regex BlockSelection();

    [GeneratedRegex("^#+ (.+)$", RegexOptions.CultureInvariant | RegexOptions.Multiline)]
    private static partial Regex Heading();

    [GeneratedRegex("```powershell\\n([\\s\\S]*?)```", RegexOptions.CultureInvariant)]
    private static partial Regex PowerShellBlock();

    [GeneratedRegex(@"(?:docker\.io/)?hashicorp/consul:[0-9][\w.-]*\w", RegexOptions.CultureInvariant)]
    private static partial Regex ConsulImage();

    [GeneratedRegex("```(?:text|output)\\n[\\s\\S]*?```", RegexOptions.CultureInvariant)]
    private static partial Regex SampleOutput();

    [GeneratedRegex("```(?:sh|bash)\\n[\\s\\S]*?```", RegexOptions.CultureInvariant)]
    private static partial Regex ShellBlock();

    [GeneratedRegex(
        @"(?<![\w/.~-])(?:src|tests|module|docs)/[\w./-]+|\bConsulPets\.sln\b",
        RegexOptions.CultureInvariant
    )]
    private static partial Regex RepositoryPath();

    [GeneratedRegex(@"(?<![\w/])docs/[\w/-]+\.md", RegexOptions.CultureInvariant)]
    private static partial Regex PagePath();

    [GeneratedRegex(
        @"^\| \[([A-Za-z]+-[A-Za-z]+)\]\(cmdlets/\1\.md\) \|",
        RegexOptions.CultureInvariant | RegexOptions.Multiline
    )]
    private static partial Regex CmdletRow();

    [GeneratedRegex(@"\]\((?!https?:)(?<file>[^)#]*)(?:#(?<anchor>[^)]+))?\)", RegexOptions.CultureInvariant)]
    private static partial Regex FileLink();
}
