namespace Pipeline.Contracts.Events;

enum FieldKind : byte
{
    /// <summary>An identifier of 1 to 128 characters, such as a user id, tool name or enum value.</summary>
    Key,

    /// <summary>A string of any length.</summary>
    Text,
    Number,

    /// <summary>A number that must not be negative.</summary>
    Positive,
    Boolean,
}

/// <summary>The validation rule for one field of <c>data</c>. Each event type has its own rules.</summary>
/// <param name="AllowedValues">The allowed values, or null if the field isn't an enumeration.</param>
sealed record FieldRule(DataField Field, FieldKind Kind, bool Required, WordList? AllowedValues = null)
{
    readonly byte[][]? _allowedValuesUtf8 = AllowedValues is null
        ? null
        : [.. AllowedValues.Names.Select(Encoding.UTF8.GetBytes)];

    static readonly FieldRule[][] ByType =
    [
        [],
        [
            RequiredField(DataField.Type, FieldKind.Key, EventWords.Annotation),
            RequiredField(DataField.AnnotationType, FieldKind.Key),
            RequiredField(DataField.Duration, FieldKind.Positive),
            RequiredField(DataField.Success, FieldKind.Boolean),
            OptionalField(DataField.ObjectId, FieldKind.Key),
            OptionalField(DataField.Source, FieldKind.Key, EventWords.Source),
            OptionalField(DataField.Error, FieldKind.Text),
        ],
        [
            RequiredField(DataField.Type, FieldKind.Key, EventWords.Task),
            RequiredField(DataField.TaskId, FieldKind.Key),
            OptionalField(DataField.Duration, FieldKind.Number),
            OptionalField(DataField.Success, FieldKind.Boolean),
            OptionalField(DataField.AnnotationCount, FieldKind.Number),
            OptionalField(DataField.Assignee, FieldKind.Text),
            OptionalField(DataField.SubmissionId, FieldKind.Key),
            OptionalField(DataField.Reset, FieldKind.Boolean),
            OptionalField(DataField.Error, FieldKind.Text),
        ],
        [
            RequiredField(DataField.Tool, FieldKind.Key),
            RequiredField(DataField.Action, FieldKind.Key),
            RequiredField(DataField.Duration, FieldKind.Number),
            RequiredField(DataField.Success, FieldKind.Boolean),
            OptionalField(DataField.Unattended, FieldKind.Boolean),
        ],
        [
            RequiredField(DataField.Action, FieldKind.Key),
            OptionalField(DataField.Element, FieldKind.Text),
            OptionalField(DataField.Duration, FieldKind.Number),
            OptionalField(DataField.Count, FieldKind.Number),
            OptionalField(DataField.Unattended, FieldKind.Boolean),
        ],
        [
            OptionalField(DataField.Fps, FieldKind.Number),
            OptionalField(DataField.MemoryUsage, FieldKind.Number),
            OptionalField(DataField.CpuUsage, FieldKind.Number),
            OptionalField(DataField.RenderTime, FieldKind.Number),
            OptionalField(DataField.NetworkLatency, FieldKind.Number),
            OptionalField(DataField.LoadTime, FieldKind.Number),
        ],
        [
            RequiredField(DataField.Type, FieldKind.Key),
            RequiredField(DataField.Message, FieldKind.Text),
            OptionalField(DataField.Severity, FieldKind.Key),
            OptionalField(DataField.Fingerprint, FieldKind.Key),
        ],
        [],
        // LabelReader checks the other fields.
        [RequiredField(DataField.TaskId, FieldKind.Key)],
        [RequiredField(DataField.Name, FieldKind.Key)],
    ];

    public bool IsLenient => !Required && Field.IsLenient();

    public static IReadOnlyList<FieldRule> GetRules(EventType type) => ByType[(int)type];

    /// <param name="allowUnknownValues">Whether enum fields accept unknown values. True after normalization.</param>
    public static EventFault Check(EventType type, in DataTokens data, ReadOnlySpan<byte> body, bool allowUnknownValues)
    {
        foreach (var rule in ByType[(int)type])
        {
            var fault = rule.Check(data[(int)rule.Field], body, allowUnknownValues);
            if (fault.Exists)
                return fault;
        }
        return EventFault.None;
    }

    EventFault Check(Token token, ReadOnlySpan<byte> body, bool allowUnknownValues)
    {
        if (token.Kind is JsonTokenType.None or JsonTokenType.Null || IsLenient)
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
                return Kind == FieldKind.Text ? EventFault.None : CheckKey(token, body, allowUnknownValues);
        }
    }

    EventFault CheckKey(Token token, ReadOnlySpan<byte> body, bool allowUnknownValues)
    {
        if (_allowedValuesUtf8 is null || allowUnknownValues)
            return JsonStrings.CheckKey(token, body, Field.Path());
        Span<byte> scratch = stackalloc byte[JsonStrings.DecodedKeyBytesMax];
        if (!JsonStrings.TryDecodeKey(token, body, scratch, out var text))
            return new EventFault(FaultReason.InvalidValue, Field.Path());
        foreach (var value in _allowedValuesUtf8)
            if (text.SequenceEqual(value))
                return EventFault.None;
        return new EventFault(FaultReason.InvalidValue, Field.Path());
    }

    EventFault WrongType => new(FaultReason.WrongType, Field.Path());

    static FieldRule RequiredField(DataField field, FieldKind kind, WordList? allowedValues = null) =>
        new(field, kind, Required: true, allowedValues);

    static FieldRule OptionalField(DataField field, FieldKind kind, WordList? allowedValues = null) =>
        new(field, kind, Required: false, allowedValues);
}
