namespace ConsulPets.HelpBuilder.Tests;

public class OutputTests
{
    [Fact]
    public void A_file_is_written_only_if_its_content_changes()
    {
        using var workspace = new HelpWorkspace();
        Assert.Equal(HelpBuild.SuccessExitCode, workspace.Build());
        var earlier = new DateTime(2020, 1, 1, 0, 0, 0, DateTimeKind.Utc);
        File.SetLastWriteTimeUtc(workspace.Output, earlier);

        Assert.Equal(HelpBuild.SuccessExitCode, workspace.Build());
        Assert.Equal(earlier, File.GetLastWriteTimeUtc(workspace.Output));

        workspace.Write(
            "Get-Something",
            GoodPages.GetSomething.Replace("A note.", "Another note.", StringComparison.Ordinal)
        );
        Assert.Equal(HelpBuild.SuccessExitCode, workspace.Build());
        Assert.NotEqual(earlier, File.GetLastWriteTimeUtc(workspace.Output));
    }

    [Fact]
    public void The_output_does_not_depend_on_the_line_ends_of_a_page()
    {
        using var workspace = new HelpWorkspace();
        Assert.Equal(HelpBuild.SuccessExitCode, workspace.Build());
        byte[] expected = File.ReadAllBytes(workspace.Output);
        workspace.Write("Get-Something", GoodPages.GetSomething.Replace("\n", "\r\n", StringComparison.Ordinal));

        Assert.Equal(HelpBuild.SuccessExitCode, workspace.Build());
        Assert.Equal(expected, File.ReadAllBytes(workspace.Output));
        Assert.DoesNotContain((byte)'\r', expected);
        Assert.Equal((byte)'<', expected[0]);
    }

    [Fact]
    public void A_topic_is_text_for_80_columns()
    {
        using var workspace = new HelpWorkspace();
        Assert.Equal(HelpBuild.SuccessExitCode, workspace.Build());

        Assert.StartsWith(
            """
            TOPIC
                about_FakeModule

            SHORT DESCRIPTION
                Describes the fake module.

            LONG DESCRIPTION
                This paragraph has more than eighty characters, so its end belongs on
                another line of text.

                - This item has more than eighty characters, so its end belongs on another
                  line of text.

                Lost
                    Category: None
                    Remedy: Find it.

            COMMON PARAMETERS
                -Context
                    Specifies the context. Default: the current one
            """,
            File.ReadAllText(workspace.Topic),
            StringComparison.Ordinal
        );
    }

    [Fact]
    public void A_missing_assembly_is_reported()
    {
        using var errors = new StringWriter();

        Assert.Equal(
            HelpBuild.CannotRunExitCode,
            new HelpBuild("missing/a.dll", "missing", "missing", []).Run(TextWriter.Null, errors)
        );
        Assert.StartsWith("error: ", errors.ToString(), StringComparison.Ordinal);
    }
}
