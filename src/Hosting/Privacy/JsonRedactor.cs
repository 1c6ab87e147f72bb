using System.Buffers;
using System.Text.Encodings.Web;
using Pipeline.Hosting.Http.Queries;

namespace Pipeline.Hosting.Privacy;

/// <summary>
/// Rewrites JSON: replaces user ids with pseudonyms, and removes user names and whatever the redaction rules match. All
/// other bytes except whitespace are kept, so that equal events stay equal.
/// </summary>
sealed class JsonRedactor(Pseudonyms pseudonyms, string tenant, PersonFields personFields, RedactionRules? rules = null)
{
    static readonly byte[][] LabelFields =
    [
        .. EventFields.Of(EventType.Label).Select(f => Encoding.UTF8.GetBytes($"data.{f.Name}")),
    ];

    readonly JsonPath _path = new();
    readonly ArrayBufferWriter<byte> _output = new();
    bool _needsComma;
    EventType _type;

    public RedactionCounts Removed;

    /// <summary>Whether an id that is already a pseudonym stays as it is.</summary>
    public bool KeepsPseudonyms { get; init; } = personFields == PersonFields.InAnalysisJobs;

    public string GetPseudonym(string id) =>
        KeepsPseudonyms ? pseudonyms.ForLookup(tenant, id) : pseudonyms.Pseudonymize(tenant, id);

    /// <param name="json">Must be valid JSON. It may have any depth.</param>
    public byte[] Write(ReadOnlySpan<byte> json)
    {
        _output.ResetWrittenCount();
        _needsComma = false;
        _type = rules is { HasRules: true } ? EventTypes.Peek(json) : EventType.None;
        var reader = new Utf8JsonReader(json, EventParser.ReaderOptions);
        while (reader.Read())
            if (reader.TokenType != JsonTokenType.PropertyName)
                WriteValue(ref reader);
            else
                WriteField(ref reader);
        return _output.WrittenSpan.ToArray();
    }

    void WriteField(ref Utf8JsonReader reader)
    {
        _path.EnterProperty(ref reader);
        var name = reader.ValueSpan;
        var isUserName = pseudonyms.IsEnabled && PathMatchesAny(personFields.Names);
        if (isUserName || (rules?.Fields.Matches(_path) == true && !IsExemptInType()))
        {
            reader.Read();
            reader.Skip();
            (isUserName ? ref Removed.Names : ref Removed.Fields)++;
            return;
        }
        WriteSeparator();
        WriteQuoted(name);
        _output.Write(":"u8);
        _needsComma = false;
        reader.Read();
        WriteValue(ref reader);
    }

    void WriteValue(ref Utf8JsonReader reader)
    {
        switch (reader.TokenType)
        {
            // If an id field holds an object, write {}. The object may identify a person, and Pipeline never reads it.
            case JsonTokenType.StartObject when IsAtUserId():
                WriteSeparator();
                reader.Skip();
                _output.Write("{}"u8);
                Removed.Names++;
                break;
            case JsonTokenType.StartObject or JsonTokenType.StartArray:
                WriteSeparator();
                _output.Write(reader.ValueSpan);
                _path.EnterContainer();
                _needsComma = false;
                return;
            case JsonTokenType.EndObject or JsonTokenType.EndArray:
                _output.Write(reader.ValueSpan);
                _path.ExitContainer();
                break;
            case JsonTokenType.String or JsonTokenType.Number when IsAtUserId():
                WriteSeparator();
                WriteText(GetPseudonym(ReadIdText(ref reader)));
                break;
            case JsonTokenType.String when ReadUserFilter(ref reader) is { } filter:
                WriteSeparator();
                WriteText(filter.ReplaceText(GetPseudonym).ToString());
                break;
            case JsonTokenType.String
                when rules is { Patterns.HasRules: true } && !IsExemptFromPatterns() && !IsExemptInType():
                WriteSeparator();
                WriteRedacted(ref reader, rules.Patterns);
                break;
            case JsonTokenType.String:
                WriteSeparator();
                WriteQuoted(reader.ValueSpan);
                break;
            default:
                WriteSeparator();
                _output.Write(reader.ValueSpan);
                break;
        }
        _needsComma = true;
    }

    bool IsInAnalysisJobs => personFields == PersonFields.InAnalysisJobs;

    bool IsAtUserId() =>
        pseudonyms.IsEnabled
        && (
            PathMatchesAny(personFields.Ids)
            || IsInAnalysisJobs && _path.Contains("input.events.filter."u8) && PathMatchesAny(PersonFields.InEvents.Ids)
        );

    /// <returns>Null unless the reader is at a job's filter on a person, such as <c>data.assignee!=ada</c>.</returns>
    KeyFilter? ReadUserFilter(ref Utf8JsonReader reader) =>
        IsInAnalysisJobs
        && (_path.EndsWith("input.events.filter"u8) || _path.EndsWith("input.events.share"u8))
        && KeyFilter.Parse(ReadIdText(ref reader)) is var filter
        && PersonFields.HoldsId(filter.Key)
            ? filter
            : null;

    void WriteRedacted(ref Utf8JsonReader reader, PatternRedactor patterns)
    {
        if (!JsonStrings.HasOnlyScalarEscapes(reader.ValueSpan))
        {
            // The text can't be decoded, so the patterns can't be checked.
            WriteText(PatternRedactor.Placeholder);
            Removed.Patterns++;
        }
        else if (patterns.Redact(reader.GetString()!, ref Removed.Patterns) is { } redacted)
            WriteText(redacted);
        else
            WriteQuoted(reader.ValueSpan);
    }

    /// <summary>Returns an id as text. Numbers and undecodable strings are returned as written.</summary>
    static string ReadIdText(ref Utf8JsonReader reader) =>
        reader.TokenType == JsonTokenType.Number || !JsonStrings.HasOnlyScalarEscapes(reader.ValueSpan)
            ? Encoding.UTF8.GetString(reader.ValueSpan)
            : reader.GetString()!;

    /// <summary>
    /// Label fields are exempt from redaction. They hold only ids, classes and positions, and redacting them could
    /// merge classes or turn a gold label into an ordinary vote. So is a custom event's name, which is required.
    /// </summary>
    bool IsExemptInType() =>
        _type switch
        {
            EventType.Label => Array.Exists(LabelFields, field => _path.StartsWith(field)),
            EventType.Custom => _path.Is("data.name"u8, depth: 2),
            _ => false,
        };

    /// <summary>No metric depends on a custom event's fields, but an erasure must recognize its assignee.</summary>
    bool IsExemptFromPatterns() =>
        _type == EventType.Custom && _path.StartsWith("data"u8)
            ? _path.Is("data.assignee"u8, depth: 2)
            : PatternRedactor.IsExempt(_path);

    bool PathMatchesAny(byte[][] fields)
    {
        foreach (var field in fields)
            if (_path.EndsWith(field))
                return true;
        return false;
    }

    void WriteSeparator()
    {
        if (_needsComma)
            _output.Write(","u8);
    }

    void WriteText(string text) =>
        WriteQuoted(JsonEncodedText.Encode(text, JavaScriptEncoder.UnsafeRelaxedJsonEscaping).EncodedUtf8Bytes);

    /// <param name="text">Must already be escaped.</param>
    void WriteQuoted(ReadOnlySpan<byte> text)
    {
        _output.Write("\""u8);
        _output.Write(text);
        _output.Write("\""u8);
    }
}

/// <summary>The rules from the <c>RemoveFields</c> and <c>RemovePatterns</c> settings.</summary>
sealed record RedactionRules(FieldRedactor Fields, PatternRedactor Patterns)
{
    public bool HasRules => Fields.HasRules || Patterns.HasRules;
}

struct RedactionCounts
{
    public long Names,
        Fields,
        Patterns;
}
