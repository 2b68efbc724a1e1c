using ConsulPets.HelpBuilder;

if (args is [string assembly, string docs, string output, .. string[] references])
{
    return new HelpBuild(assembly, docs, output, references).Run(Console.Out, Console.Error);
}

Console.Error.WriteLine(
    "Usage: ConsulPets.HelpBuilder <assembly> <folder of the documentation> <output folder> <referenced "
        + "folder or assembly>..."
);
return HelpBuild.CannotRunExitCode;
