using System.Globalization;
using ConsulPets.Engine.Manifests;

namespace ConsulPets.Engine.Keys;

/// <summary>Reads each leaf of a YAML mapping as a key.</summary>
internal sealed class KeyYamlReader(KeySourceBuilder keys) : IYamlErrors
{
    public void Read(string path)
    {
        IReadOnlyList<ManifestNode> nodes = ManifestReader.Read(
            UserFile.ReadText(path),
            this,
            allowsTemplateText: true
        );
        ManifestNode[] documents = [.. nodes.Where(static document => !document.IsNull)];
        if (documents is [_, var secondDocument, ..])
        {
            throw keys.CreateError(
                secondDocument.Line,
                "the file has a second YAML document",
                "Merge the documents, or import each from its own file."
            );
        }

        if (documents is not [ManifestMap root])
        {
            throw keys.CreateError(
                line: null,
                "the file does not contain a mapping of names to values",
                "Write each setting as 'name: value', with a space after the colon."
            );
        }

        ReadMap(root, null);
    }

    public ConsulPetsException CreateInvalidError(long line, long column, string problem) =>
        keys.CreateError(line, problem, "Correct the YAML in this line.");

    public ConsulPetsException CreateNotRenderedError(long line, long column) =>
        keys.CreateError(
            line,
            "a value starts with '{{'",
            "Render the template first. To store this text, put it in quotation marks."
        );

    public ConsulPetsException CreateTooLargeError(string problem) =>
        keys.CreateError(line: null, problem, "Split the file, and import each part with its own prefix.");

    private void ReadMap(ManifestMap map, string? name)
    {
        foreach (ManifestEntry entry in GetEntries(map))
        {
            ReadValue(entry.Content, keys.GetChildName(name, entry.Key.Text, entry.Key.Line), entry.Key.Line);
        }
    }

    private void ReadValue(ManifestNode node, string name, int line)
    {
        switch (node.Value)
        {
            case ManifestScalar { IsNull: true, Text: "" } empty
                when empty.HasAnchor || node.Parent is ManifestMap { IsFlow: true }:
                // A password such as &abc is an anchor without a value, and {abc} is a name without one.
                throw keys.CreateError(
                    line,
                    "YAML reads a value that starts with '&' or '{' as something other than text",
                    "Put the value in quotation marks. For an empty value, write null."
                );
            case ManifestScalar scalar:
                keys.AddSetting(name, scalar.IsNull || scalar.Tag == "null" ? string.Empty : scalar.Text, line);
                break;
            case ManifestMap map:
                keys.Reserve(name);
                ReadMap(map, name);
                break;
            case ManifestList list:
                keys.Reserve(name);
                foreach (ManifestNode item in list.Items)
                {
                    string position = item.Index.ToString(CultureInfo.InvariantCulture);
                    ReadValue(item, keys.GetChildName(name, position, item.Line), item.Line);
                }

                break;
        }
    }

    // An entry of the mapping itself replaces a merged entry of the same name.
    private IEnumerable<ManifestEntry> GetEntries(ManifestMap map)
    {
        if (map.FindEntry(ManifestMap.MergeKey) is not { Key.IsPlain: true } merge)
        {
            return map.Entries;
        }

        ManifestMap[] mergedMaps = [.. map.GetMergedMaps()];
        int mergedCount = merge.Content.Value is ManifestList list ? list.Items.Count : 1;
        if (mergedMaps.Length < mergedCount)
        {
            throw CreateInvalidError(merge.Key.Line, merge.Key.Column, "'<<' can merge only mappings");
        }

        IEnumerable<ManifestEntry> ownEntries = map.Entries.Where(entry => entry != merge);
        return ownEntries.Concat(mergedMaps.SelectMany(GetEntries)).DistinctBy(static entry => entry.Key.Text);
    }
}
