using System.Management.Automation;
using System.Reflection;
using System.Text.RegularExpressions;

namespace ConsulPets.Tests.Contract;

/// <summary>Rules for all cmdlets.</summary>
public sealed class CmdletContractTests(CmdletContractTests.Session session)
    : IClassFixture<CmdletContractTests.Session>
{
    private static readonly string[] Changing =
    [
        "Enable",
        "Disable",
        "New",
        "Remove",
        "Repair",
        "Protect",
        "Reset",
        "Restart",
        "Set",
        "Update",
        "Resize",
        "Suspend",
        "Resume",
        "Move",
        "Undo",
        "Import",
        "Invoke",
        "Export",
        "Save",
        "Restore",
    ];
    private static readonly string[] Reserved =
    [
        "Confirm",
        "Debug",
        "ErrorAction",
        "ErrorVariable",
        "OutBuffer",
        "OutVariable",
        "WarningAction",
        "WarningVariable",
        "WhatIf",
        "UseTransaction",
        "Verbose",
        "ProgressAction",
    ];

    public static TheoryData<string> Names => ExportedCommands.Names;

    [Fact]
    public void Manifest_exports_all_cmdlets()
    {
        Assembly assembly = ExportedCommands.Cmdlets[0].ImplementingType.Assembly;
        string[] classes =
        [
            .. assembly
                .GetExportedTypes()
                .Select(static type => type.GetCustomAttribute<CmdletAttribute>())
                .OfType<CmdletAttribute>()
                .Select(static cmdlet => $"{cmdlet.VerbName}-{cmdlet.NounName}")
                .Order(),
        ];
        Assert.Equal(classes, ExportedCommands.Cmdlets.Select(static cmdlet => cmdlet.Name).Order());
    }

    [Theory]
    [MemberData(nameof(Names))]
    public void Name_follows_the_PowerShell_rules(string name)
    {
        CmdletInfo cmdlet = ExportedCommands.Find(name);
        Type[] groups =
        [
            typeof(VerbsCommon),
            typeof(VerbsLifecycle),
            typeof(VerbsData),
            typeof(VerbsDiagnostic),
            typeof(VerbsCommunications),
            typeof(VerbsSecurity),
            typeof(VerbsOther),
        ];
        Assert.Contains(
            cmdlet.Verb,
            groups.SelectMany(static group => group.GetFields()).Select(static field => field.GetValue(null))
        );
        Assert.DoesNotMatch("[^s]s$", cmdlet.Noun);
        Assert.Equal($"{cmdlet.Verb}{cmdlet.Noun}Command", cmdlet.ImplementingType.Name);
        Assert.Equal("ConsulPets.Commands", cmdlet.ImplementingType.Namespace);
        Assert.True(cmdlet.ImplementingType.IsSealed);
    }

    [Theory]
    [MemberData(nameof(Names))]
    public void Output_type_is_declared(string name)
    {
        Assert.NotEmpty(ExportedCommands.Find(name).OutputType);
        Assert.All(ExportedCommands.Find(name).OutputType, static output =>
            Assert.True(
                output.Type == typeof(void)
                    || output.Type == typeof(bool)
                    || output.Type == typeof(string)
                    || output.Type == typeof(PSObject)
                    || output.Type.Assembly.GetName().Name is "ConsulPets.Model"
            )
        );
    }

    [Theory]
    [MemberData(nameof(Names))]
    public void Changing_cmdlets_support_WhatIf_and_Confirm(string name)
    {
        CmdletAttribute attribute = ExportedCommands.Attribute(name);
        Assert.Equal(Changing.Contains(attribute.VerbName), attribute.SupportsShouldProcess);
        if (attribute.VerbName is "Remove" or "Reset" or "Restart" or "Restore")
        {
            Assert.Equal(ConfirmImpact.High, attribute.ConfirmImpact);
        }
    }

    [Theory]
    [MemberData(nameof(Names))]
    public void Parameters_follow_the_PowerShell_rules(string name)
    {
        CmdletInfo cmdlet = ExportedCommands.Find(name);
        Assert.All(ExportedCommands.Parameters(name), static parameter =>
        {
            Assert.DoesNotContain(parameter.Name, Reserved);
            Assert.Matches("^[A-Z][A-Za-z]+$", parameter.Name);
            Assert.NotEqual(typeof(bool), parameter.ParameterType);
        });
        Assert.All(cmdlet.ParameterSets, static set =>
        {
            // A parameter that takes only results of checks cannot compete for other input.
            // A PSObject receives all input, whichever other parameter also takes it.
            CommandParameterInfo[] fromPipeline =
            [
                .. set
                    .Parameters.Where(static parameter => parameter.ValueFromPipeline)
                    .Where(static parameter => parameter.ParameterType != typeof(PSObject))
                    .Where(static parameter =>
                        !parameter.Attributes.Any(static attribute =>
                            attribute.GetType().Name == "CheckResultOnlyAttribute"
                        )
                    ),
            ];
            Assert.True(
                fromPipeline.Length <= 1,
                $"{set.Name}: {string.Join(", ", fromPipeline.Select(static parameter => parameter.Name))}"
            );
        });
        if (cmdlet.Parameters.TryGetValue("Namespace", out ParameterMetadata? namespaceParameter))
        {
            Assert.Contains("ns", namespaceParameter.Aliases);
        }

        if (cmdlet.Parameters.ContainsKey("Wait") || cmdlet.Verb == "Wait")
        {
            Assert.Contains("TimeoutSeconds", cmdlet.Parameters.Keys);
        }
    }

    [Theory]
    [MemberData(nameof(Names))]
    public void Help_has_a_synopsis_all_parameters_and_two_examples(string name)
    {
        dynamic help = session.Shell.Ok("Get-Help $name -Full", ("name", name)).Output.Single();
        string synopsis = ((object)help.Synopsis).ToString()!;
        Assert.True(synopsis.Length is > 20 and < 200, synopsis);
        Assert.DoesNotContain("[", synopsis, StringComparison.Ordinal);
        Assert.NotNull(help.description);

        PSObject[] described = Each((object)help.parameters.parameter);
        Assert.All(ExportedCommands.Parameters(name), parameter =>
        {
            PSObject page = Assert.Single(described, candidate =>
                candidate.Properties["name"].Value.ToString() == parameter.Name
            );
            Assert.NotNull(page.Properties["description"]?.Value);
        });
        Assert.True(Each((object)help.examples.example).Length >= 2);
    }

    [Fact]
    public void Public_types_do_not_derive_from_engine_types()
    {
        // PowerShell inspects all public types on import, before it can load the engine.
        Assembly assembly = ExportedCommands.Cmdlets[0].ImplementingType.Assembly;
        Assert.DoesNotContain(assembly.GetExportedTypes(), static type =>
            type.GetInterfaces().Append(type.BaseType ?? type).Any(NeedsEngine)
        );
    }

    [Fact]
    public void Virtual_methods_have_no_value_types_of_the_engine()
    {
        // On Windows, .NET loads these types together with their class, and so during the import.
        const BindingFlags Declared =
            BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;
        Assert.Empty(
            from type in ExportedCommands.Cmdlets[0].ImplementingType.Assembly.GetExportedTypes()
            from method in type.GetMethods(Declared)
            where method.IsVirtual
            from used in method
                .GetParameters()
                .Select(static parameter => parameter.ParameterType)
                .Append(method.ReturnType)
            where (used.GetElementType() ?? used) is { IsValueType: true } value && NeedsEngine(value)
            select $"{type.Name}.{method.Name}: {used.Name}"
        );
    }

    [Fact]
    public void Versions_in_manifest_assembly_and_changelog_match()
    {
        string manifest = File.ReadAllText(Repository.Manifest);
        string version = Regex.Match(manifest, @"ModuleVersion\s*=\s*'([^']+)'").Groups[1].Value;
        Assert.Equal(version, ExportedCommands.Cmdlets[0].ImplementingType.Assembly.GetName().Version!.ToString(3));
        Assert.Contains(
            $"## [{version}]",
            File.ReadAllText(Repository.PathOf("CHANGELOG.md")),
            StringComparison.Ordinal
        );
    }

    private static bool NeedsEngine(Type type) =>
        type.Assembly.GetName().Name == "ConsulPets.Engine" || type.GenericTypeArguments.Any(NeedsEngine);

    private static PSObject[] Each(object value) =>
        [
            .. LanguagePrimitives.GetEnumerable(value)?.Cast<object>().Select(PSObject.AsPSObject)
                ?? [PSObject.AsPSObject(value)],
        ];

    /// <summary>Each session reads the whole help file, so the tests share one.</summary>
    public sealed class Session : IDisposable
    {
        public Shell Shell { get; } = new();

        public void Dispose() => Shell.Dispose();
    }
}
