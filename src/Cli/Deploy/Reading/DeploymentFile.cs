using Pipeline.Hosting.Yaml;

namespace Pipeline.Cli.Deploy.Reading;

/// <summary>Loads the YAML of a deployment file.</summary>
static class DeploymentFile
{
    const int MaxFileBytes = 64 * 1024,
        MaxDepth = 16;

    /// <returns>Null if the file can't be parsed.</returns>
    public static Node? Load(string path, Problems problems)
    {
        if (
            ReadText(path, problems) is not { } text
            || YamlTree.Parse(text, MaxDepth, 4 * MaxFileBytes, problems.Add) is not { } documents
        )
            return null;
        foreach (var other in documents.Skip(1))
            problems.Add(other.Line, "syntax", "A second YAML document starts here. Give it its own file.");
        return documents.FirstOrDefault() ?? new Node(1, 0);
    }

    static string? ReadText(string path, Problems problems)
    {
        var bytes = new byte[MaxFileBytes + 1];
        using var file = File.OpenRead(path);
        var length = file.ReadAtLeast(bytes, bytes.Length, throwOnEndOfStream: false);
        if (length > MaxFileBytes)
        {
            problems.Add(
                1,
                "too_large",
                $"The file is larger than {MaxFileBytes / 1024} KiB. Check that it is the right file."
            );
            return null;
        }
        using var reader = new StreamReader(new MemoryStream(bytes, 0, length), Encoding.UTF8);
        var text = reader.ReadToEnd().ReplaceLineEndings("\n");
        if (text.IndexOfAny(['\0', '\uFFFD']) is not (>= 0 and var invalid))
            return text;
        problems.Add(
            text.AsSpan(0, invalid).Count('\n') + 1,
            "syntax",
            "The file is not UTF-8 text. Save it as UTF-8."
        );
        return null;
    }
}
