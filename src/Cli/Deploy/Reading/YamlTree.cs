using YamlDotNet.Core;
using YamlDotNet.Core.Events;

namespace Pipeline.Cli.Deploy.Reading;

/// <summary>A YAML node: a scalar, a list, a mapping or an empty value.</summary>
/// <param name="Line">The node's line number. A field's value has the line number of its key.</param>
/// <param name="Size">The approximate number of characters, with aliases expanded.</param>
sealed record Node(
    int Line,
    long Size,
    string? Text = null,
    List<Node>? Items = null,
    OrderedDictionary<string, Node>? Fields = null
)
{
    public bool IsEmpty => Text is null && Items is null && Fields is null;
}

/// <summary>
/// Loads a YAML file. YamlDotNet's node model isn't used, because it stops at the first duplicate key and doesn't limit
/// nesting depth or alias expansion.
/// </summary>
sealed class YamlTree(Parser parser, Problems problems)
{
    const int MaxFileBytes = 64 * 1024,
        MaxExpandedSize = 4 * MaxFileBytes,
        MaxDepth = 16;

    readonly Dictionary<AnchorName, Node> _anchors = [];

    /// <returns>Null if the file can't be parsed.</returns>
    public static Node? Load(string path, Problems problems)
    {
        if (ReadText(path, problems) is not { } text)
            return null;
        var parser = new Parser(new StringReader(text));
        try
        {
            return new YamlTree(parser, problems).ReadDocument();
        }
        catch (LimitException e)
        {
            problems.Add(e.Line, "too_large", e.Message);
        }
        // The parser doesn't always throw YamlException for malformed input.
        catch (Exception e)
            when (e is YamlException or InvalidOperationException or ArgumentException or FormatException)
        {
            var (line, message) = Explain(e, text.Split('\n'), parser);
            problems.Add(line, "syntax", message);
        }
        return null;
    }

    /// <summary>Explains a syntax error, including copy-and-paste mistakes that the parser describes poorly.</summary>
    static (int Line, string Message) Explain(Exception e, string[] lines, Parser parser)
    {
        if (Array.FindIndex(lines, l => l.TrimStart(' ').StartsWith('\t')) is >= 0 and var tab)
            return (tab + 1, "YAML doesn't allow tabs for indentation. Use spaces.");
        if (Array.FindIndex(lines, l => l.Split('#')[0].Contains('\u00A0')) is >= 0 and var space)
            return (space + 1, "The line has a no-break space. Replace it with a normal space.");
        if (Array.FindIndex(lines, l => l.StartsWith("```", StringComparison.Ordinal)) is >= 0 and var fence)
            return (fence + 1, "The line is Markdown, not YAML. Remove it.");
        var (line, cause) = e is YamlException yaml
            ? (yaml.Start.Line, e.Message.TrimEnd('.'))
            : (parser.Current?.End.Line ?? 1, "a bracket may be unclosed");
        return ((int)line, $"This is not valid YAML: {cause}. Check the indentation, brackets and quotes.");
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

    Node ReadDocument()
    {
        parser.Consume<StreamStart>();
        var root = new Node(1, 0);
        while (parser.TryConsume<DocumentStart>(out var start))
        {
            var document = Read(0);
            parser.Consume<DocumentEnd>();
            if (root.IsEmpty)
                root = document;
            else if (!document.IsEmpty)
                problems.Add(
                    (int)start.Start.Line,
                    "syntax",
                    "A second YAML document starts here. Give it its own file."
                );
        }
        return root;
    }

    Node Read(int depth)
    {
        var start = parser.Consume<ParsingEvent>();
        var line = (int)start.Start.Line;
        if (depth > MaxDepth)
            throw new LimitException(line, $"The file is nested deeper than {MaxDepth} levels. Check the indentation.");
        var node = start switch
        {
            AnchorAlias alias => _anchors.GetValueOrDefault(alias.Value)
                ?? throw new YamlException(start.Start, start.End, "the alias has no anchor before it"),
            Scalar { Style: ScalarStyle.Plain, Value: "" or "~" or "null" } => new Node(line, 1),
            Scalar scalar => new Node(line, 1 + scalar.Value.Length, scalar.Value),
            SequenceStart => ReadList(line, depth),
            _ => ReadMapping(line, depth),
        };
        if (node.Size > MaxExpandedSize)
            throw new LimitException(
                line,
                $"The aliases expand to more than {MaxExpandedSize / 1024} KiB. Use fewer of them."
            );
        if (start is NodeEvent { Anchor.IsEmpty: false } anchored)
            _anchors[anchored.Anchor] = node;
        return node;
    }

    Node ReadList(int line, int depth)
    {
        List<Node> items = [];
        while (!parser.TryConsume<SequenceEnd>(out _))
            items.Add(Read(depth + 1));
        return new Node(line, 1 + items.Sum(i => i.Size), Items: items);
    }

    Node ReadMapping(int line, int depth)
    {
        var (fields, merged, size) = (new OrderedDictionary<string, Node>(), new List<Node>(), 1L);
        while (!parser.TryConsume<MappingEnd>(out _))
        {
            var (key, value) = (Read(depth + 1), Read(depth + 1));
            size += key.Size + value.Size;
            if (key.Text is null)
                problems.Add(
                    key.Line,
                    "syntax",
                    "A field has no name. Write name: value, and quote a value that starts with {."
                );
            else if (
                key.Text == "<<"
                && (value.Items ?? [value]) is var sources
                && sources.TrueForAll(s => s.Fields is not null)
            )
                merged.AddRange(sources);
            else if (!fields.TryAdd(key.Text, value with { Line = key.Line }))
                problems.Add(
                    key.Line,
                    "duplicate",
                    $"{Problems.Quote(key.Text)} is already given on line {fields[key.Text].Line}. Remove one of them."
                );
        }
        foreach (var (name, value) in merged.Distinct().SelectMany(m => m.Fields!))
            fields.TryAdd(name, value);
        return new Node(line, size, Fields: fields);
    }

    sealed class LimitException(int line, string message) : Exception(message)
    {
        public int Line => line;
    }
}
