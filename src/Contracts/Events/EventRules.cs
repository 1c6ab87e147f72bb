using System.Text;
using System.Text.Json;

namespace Pipeline.Contracts.Events;

public enum FieldKind : byte
{
    /// <summary>A string of 1 to 128 characters that becomes part of a key or a label.</summary>
    Key,

    /// <summary>A string of any length.</summary>
    Text,
    Number,

    /// <summary>A number that must not be negative.</summary>
    Positive,
    Boolean,
}

/// <summary>The validation rule for one field of <c>data</c>. Each event type has its own rules.</summary>
/// <param name="Words">The allowed values, or null if the field isn't an enumeration.</param>
sealed record FieldRule(DataField Field, FieldKind Kind, bool Required, WordList? Words = null)
{
    readonly byte[][]? _words = Words is null ? null : [.. Words.Names.Select(Encoding.UTF8.GetBytes)];

    static readonly FieldRule[][] ByType =
    [
        [],
        [
            Must(DataField.Type, FieldKind.Key, EventWords.Annotation),
            Must(DataField.AnnotationType, FieldKind.Key),
            Must(DataField.Duration, FieldKind.Positive),
            Must(DataField.Success, FieldKind.Boolean),
            May(DataField.ObjectId, FieldKind.Key),
            May(DataField.Source, FieldKind.Key, EventWords.Source),
            May(DataField.Error, FieldKind.Text),
        ],
        [
            Must(DataField.Type, FieldKind.Key, EventWords.Task),
            Must(DataField.TaskId, FieldKind.Key),
            May(DataField.Duration, FieldKind.Number),
            May(DataField.Success, FieldKind.Boolean),
            May(DataField.AnnotationCount, FieldKind.Number),
            May(DataField.Assignee, FieldKind.Text),
            May(DataField.SubmissionId, FieldKind.Key),
            May(DataField.Reset, FieldKind.Boolean),
            May(DataField.Error, FieldKind.Text),
        ],
        [
            Must(DataField.Tool, FieldKind.Key),
            Must(DataField.Action, FieldKind.Key),
            Must(DataField.Duration, FieldKind.Number),
            Must(DataField.Success, FieldKind.Boolean),
        ],
        [
            Must(DataField.Action, FieldKind.Key),
            May(DataField.Element, FieldKind.Text),
            May(DataField.Duration, FieldKind.Number),
            May(DataField.Count, FieldKind.Number),
        ],
        [
            May(DataField.Fps, FieldKind.Number),
            May(DataField.MemoryUsage, FieldKind.Number),
            May(DataField.CpuUsage, FieldKind.Number),
            May(DataField.RenderTime, FieldKind.Number),
            May(DataField.NetworkLatency, FieldKind.Number),
            May(DataField.LoadTime, FieldKind.Number),
        ],
        [
            Must(DataField.Type, FieldKind.Key),
            Must(DataField.Message, FieldKind.Text),
            May(DataField.Severity, FieldKind.Key),
            May(DataField.Fingerprint, FieldKind.Key),
        ],
        [],
        // LabelReader checks the other fields.
        [Must(DataField.TaskId, FieldKind.Key)],
    ];

    public static IReadOnlyList<FieldRule> Of(EventType type) => ByType[(int)type];

    /// <param name="anyWord">
    /// Whether enum fields accept unknown values. True after the known aliases have been normalized.
    /// </param>
    public static EventFault Check(EventType type, in DataTokens data, ReadOnlySpan<byte> body, bool anyWord)
    {
        foreach (var rule in ByType[(int)type])
        {
            var fault = rule.Check(data[(int)rule.Field], body, anyWord);
            if (fault.Exists)
                return fault;
        }
        return EventFault.None;
    }

    EventFault Check(Token token, ReadOnlySpan<byte> body, bool anyWord)
    {
        if (token.Kind is JsonTokenType.None or JsonTokenType.Null || Field.IsLenient())
            return Required ? new EventFault(FaultReason.MissingField, Field.Path()) : EventFault.None;
        switch (Kind)
        {
            case FieldKind.Boolean:
                return token.Kind is JsonTokenType.True or JsonTokenType.False ? EventFault.None : WrongType;
            case FieldKind.Number or FieldKind.Positive:
                if (token.Kind != JsonTokenType.Number)
                    return WrongType;
                return
                    Kind == FieldKind.Positive && body[token.Start] == '-' && JsonNumbers.ToDouble(token.Raw(body)) < 0
                    ? new EventFault(FaultReason.InvalidValue, Field.Path())
                    : EventFault.None;
            default:
                if (token.Kind != JsonTokenType.String)
                    return WrongType;
                return Kind == FieldKind.Text ? EventFault.None : CheckKey(token, body, anyWord);
        }
    }

    EventFault CheckKey(Token token, ReadOnlySpan<byte> body, bool anyWord)
    {
        if (_words is null || anyWord)
            return JsonStrings.CheckKey(token, body, Field.Path());
        Span<byte> scratch = stackalloc byte[JsonStrings.DecodedKeyBytesMax];
        if (!JsonStrings.TryDecodeKey(token, body, scratch, out var text))
            return new EventFault(FaultReason.InvalidValue, Field.Path());
        foreach (var value in _words)
            if (text.SequenceEqual(value))
                return EventFault.None;
        return new EventFault(FaultReason.InvalidValue, Field.Path());
    }

    EventFault WrongType => new(FaultReason.WrongType, Field.Path());

    static FieldRule Must(DataField field, FieldKind kind, WordList? words = null) =>
        new(field, kind, Required: true, words);

    static FieldRule May(DataField field, FieldKind kind, WordList? words = null) =>
        new(field, kind, Required: false, words);
}
