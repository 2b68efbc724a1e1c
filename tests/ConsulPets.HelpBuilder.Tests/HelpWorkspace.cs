using System.Globalization;
using System.Xml.Linq;

namespace ConsulPets.HelpBuilder.Tests;

/// <summary>A temporary folder with pages, in which the builder runs.</summary>
internal sealed class HelpWorkspace : IDisposable
{
    public HelpWorkspace()
    {
        Directory.CreateDirectory(Pages);
        File.WriteAllText(Path.Combine(Docs, "about_FakeModule.md"), GoodPages.Topic);
        Write("Get-Something", GoodPages.GetSomething);
        Write("Remove-Something", GoodPages.RemoveSomething);
    }

    public static string Assembly { get; } =
        Path.Combine(AppContext.BaseDirectory, "FakeModule", "ConsulPets.FakeModule.dll");

    public string Root { get; } = Directory.CreateTempSubdirectory("ConsulPets.HelpBuilder.").FullName;

    public string Docs => Path.Combine(Root, "docs");

    public string Pages => Path.Combine(Docs, "cmdlets");

    public string Output => Path.Combine(Root, "en-US", "ConsulPets.FakeModule.dll-Help.xml");

    public string Topic => Path.Combine(Root, "en-US", "about_FakeModule.help.txt");

    public string Errors { get; private set; } = string.Empty;

    public void Write(string name, string text) => File.WriteAllText(PathOf(name), text);

    public string PathOf(string name) => Path.Combine(Pages, $"{name}.md").Replace('\\', '/');

    public int Build()
    {
        using var output = new StringWriter(CultureInfo.InvariantCulture);
        using var errors = new StringWriter(CultureInfo.InvariantCulture) { NewLine = "\n" };
        string reference = Path.Combine(AppContext.BaseDirectory, "FakeModule", "Reference");
        int exitCode = new HelpBuild(Assembly, Docs, Path.GetDirectoryName(Output)!, [reference]).Run(output, errors);
        Errors = errors.ToString();
        return exitCode;
    }

    /// <summary>Builds the help, which must succeed, and returns the command element of a cmdlet.</summary>
    public XElement BuildCommand(string name)
    {
        int exitCode = Build();
        Assert.True(exitCode == HelpBuild.SuccessExitCode, Errors);
        return XDocument
            .Load(Output)
            .Root!.Elements()
            .Single(command => command.Find("details").Find("name").Value == name);
    }

    public void Dispose()
    {
        try
        {
            Directory.Delete(Root, recursive: true);
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            // Windows keeps an assembly that the engine loaded until the process ends.
        }
    }
}
