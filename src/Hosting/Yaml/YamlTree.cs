using Pipeline.Hosting.Settings;
using YamlDotNet.Core;
using YamlDotNet.Core.Events;

namespace Pipeline.Hosting.Yaml;

/// <summary>A YAML node: a scalar, a list, a mapping or an empty value.</summary>
/// <param name="Line">The node's line number. A field's value has the line number of its key.</param>
/// <param name="Size">The approximate number of characters, with aliases expanded.</param>
sealed record Node(
    int Line,
    long Size,
    string? Scalar = null,
    List<Node>? Items = null,
    OrderedDictionary<string, Node>? Fields = null
)
{
    /// <summary>Whether the scalar has no quotes.</summary>
    public bool IsPlain { get; init; }

    /// <summary>The scalar, unless it is YAML's null.</summary>
    public string? Text => IsPlain && Scalar is "" or "~" or "null" ? null : Scalar;

    public bool IsEmpty => Text is null && Items is null && Fields is null;
}

delegate void YamlError(int line, string code, string message);

/// <summary>
/// Parses YAML text. YamlDotNet's node model isn't used, because it stops at the first duplicate key and doesn't limit
/// nesting depth or alias expansion.
/// </summary>
sealed class YamlTree(Parser parser, int maxDepth, int maxSize, YamlError report)
{
    readonly Dictionary<AnchorName, Node> _anchors = [];

    /// <param name="maxSize">The limit of <see cref="Node.Size"/>.</param>
    /// <returns>The documents that aren't empty, or null if the text can't be parsed.</returns>
    public static List<Node>? Parse(string text, int maxDepth, int maxSize, YamlError report)
    {
        var parser = new Parser(new StringReader(text));
        try
        {
            return new YamlTree(parser, maxDepth, maxSize, report).ReadDocuments();
        }
        catch (LimitException e)
        {
            report(e.Line, "too_large", e.Message);
        }
        // The parser doesn't always throw YamlException for malformed input.
        catch (Exception e)
            when (e is YamlException or InvalidOperationException or ArgumentException or FormatException)
        {
            var (line, message) = Explain(e, text.Split('\n'), parser);
            report(line, "syntax", message);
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

    List<Node> ReadDocuments()
    {
        parser.Consume<StreamStart>();
        List<Node> documents = [];
        while (parser.TryConsume<DocumentStart>(out var start))
        {
            if (Read(0) is { IsEmpty: false } document)
                documents.Add(documents.Count == 0 ? document : document with { Line = (int)start.Start.Line });
            parser.Consume<DocumentEnd>();
        }
        return documents;
    }

    Node Read(int depth)
    {
        var start = parser.Consume<ParsingEvent>();
        var line = (int)start.Start.Line;
        if (depth > maxDepth)
            throw new LimitException(line, $"The file is nested deeper than {maxDepth} levels. Check the indentation.");
        var node = start switch
        {
            AnchorAlias alias => _anchors.GetValueOrDefault(alias.Value)
                ?? throw new YamlException(start.Start, start.End, "the alias has no anchor before it"),
            Scalar scalar => new Node(line, 1 + scalar.Value.Length, scalar.Value)
            {
                IsPlain = scalar.Style == ScalarStyle.Plain,
            },
            SequenceStart => ReadList(line, depth),
            _ => ReadMapping(line, depth),
        };
        if (node.Size > maxSize)
            throw new LimitException(line, $"The aliases expand to more than {maxSize / 1024} KiB. Use fewer of them.");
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
            if (key.Scalar is null)
                report(
                    key.Line,
                    "syntax",
                    "A field has no name. Write name: value, and quote a value that starts with {."
                );
            else if (
                key is { Scalar: "<<", IsPlain: true }
                && (value.Items ?? [value]) is var sources
                && sources.TrueForAll(s => s.Fields is not null)
            )
                merged.AddRange(sources);
            else if (!fields.TryAdd(key.Scalar, value with { Line = key.Line }))
                report(
                    key.Line,
                    "duplicate",
                    $"'{NearNames.Shown(Passwords.Hide(key.Scalar))}' is already given on line {fields[key.Scalar].Line}. Remove one of them."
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
