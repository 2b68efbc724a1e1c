using System.Collections;
using System.Management.Automation.Language;
using System.Text.Json.Nodes;
using ConsulPets.Changing;

namespace ConsulPets.Model.Tests.Errors;

public sealed class ShellCommandTests
{
    private static readonly string[] Pieces =
    [
        .. "'\u2018\u2019\u201a\u201b\"\u201c\u201d\u201e`$@#;|&<>(){}[],=:./\\-\u2013\u2014 \t\r\n\0\u001b\u202e\u00a0\u0085\ud800*%+!ae01x".Select(
            static character => $"{character}"
        ),
        .. "$(Get-Date)|--%|::error::|##vso[|1kb|0x1F|0b1|1e3|7ul|-Namespace| -- |\U0001F600".Split('|'),
    ];

    [Fact]
    public void Any_text_gives_one_command_with_exactly_these_arguments()
    {
        var random = new Random(42);
        for (int round = 0; round < Tier.Cases(20_000); round++)
        {
            (string name, string other, string context) = (Text(random), Text(random), "c" + Text(random));

            string command = new CommandScope(Context: context).FormatCommand(
                $"Reset-ConsulPet {new[] { name, other }} -PetSet {name}{other:-Image} -Path {name}.snap"
            );

            object?[] expected =
            [
                "Reset-ConsulPet",
                new[] { name, other },
                "-PetSet",
                name,
                "-Image",
                other,
                "-Path",
                $"{name}.snap",
                "-Context",
                context,
            ];
            Assert.Equal(expected, Parse(command));
            Assert.Equal(command, PlainText.Sanitize(command));
        }
    }

    [Fact]
    public void Any_text_stays_a_value_in_a_hashtable_and_in_an_option_of_kubectl()
    {
        var random = new Random(43);
        for (int round = 0; round < Tier.Cases(5_000); round++)
        {
            string text = Text(random);

            object?[] update = Parse(
                $"{ShellCommand.Create($"Update-ConsulPetSet -ServerConfig {new JsonObject { [text] = text }}")}"
            );

            Assert.Equal(text, Assert.IsType<Hashtable>(update[2])[text]);
            Assert.Equal(
                ["kubectl", $"--selector={text}"],
                Parse(new CommandScope().FormatCommand($"kubectl --selector={text}"))
            );
        }
    }

    [Fact]
    public void Location_goes_to_the_first_command_and_not_into_the_Pod()
    {
        var scope = new CommandScope("east");

        Assert.Equal(
            "Find-StalePet '|' -Namespace east | Remove-StalePet",
            scope.FormatCommand($"Find-StalePet {"|"} | Remove-StalePet")
        );
        Assert.Equal(
            "kubectl exec a --namespace east -- ls > a.txt",
            scope.FormatCommand($"kubectl exec {"a"} -- ls > {"a"}.txt")
        );
        Assert.Equal(
            "Get-ConsulPet '-AllNamespaces' -Namespace east",
            scope.FormatCommand($"Get-ConsulPet {"-AllNamespaces"}")
        );
        Assert.Equal("Get-ConsulPet -AllNamespaces", scope.FormatCommand($"Get-ConsulPet -AllNamespaces"));
    }

    [Fact]
    public void Text_that_looks_like_a_command_gets_no_location()
    {
        Advice advice =
            "The node 'run: Get-ConsulPet' is down. "
            + Advice.Run("To list the servers", $"Get-ConsulPet")
            + ". Then retry.";

        Assert.Equal(
            "The node 'run: Get-ConsulPet' is down. To list the servers, run: Get-ConsulPet -Namespace east. "
                + "Then retry.",
            advice.Format(new("east"))
        );
    }

    private static string Text(Random random) => string.Concat(random.GetItems(Pieces, random.Next(5)));

    private static object?[] Parse(string command)
    {
        ScriptBlockAst script = Parser.ParseInput(command, out _, out ParseError[] errors);
        Assert.True(errors.Length == 0, command);
        var pipeline = Assert.IsType<PipelineAst>(Assert.Single(script.EndBlock.Statements));
        var call = Assert.IsType<CommandAst>(Assert.Single(pipeline.PipelineElements));
        Assert.Empty(call.Redirections);
        return
        [
            .. call.CommandElements.Select(static element =>
                element is CommandParameterAst ? element.Extent.Text : element.SafeGetValue()
            ),
        ];
    }
}
