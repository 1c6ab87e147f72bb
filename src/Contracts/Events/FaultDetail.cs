using Pipeline.Contracts.Labels;

namespace Pipeline.Contracts.Events;

/// <summary>Builds the error message for a rejected event, with the field, its value and the expected value.</summary>
static class FaultDetail
{
    /// <param name="value">The bytes of the rejected event.</param>
    public static string Of(EventFault fault, ReadOnlySpan<byte> value) => Describe(fault, value, isHttp: true);

    /// <summary>Like <see cref="Of"/>, but for a Kafka record, so without the advice for HTTP clients.</summary>
    public static string OfRecord(EventFault fault, ReadOnlySpan<byte> value)
    {
        var byteOrderMark = Encoding.UTF8.Preamble;
        if (value.StartsWith(byteOrderMark))
            value = value[byteOrderMark.Length..];
        try
        {
            return Describe(fault, value, isHttp: false);
        }
        catch (InvalidOperationException)
        {
            // A field that the parser ignored contains an unpaired surrogate.
            return fault.Detail;
        }
    }

    static string Describe(EventFault fault, ReadOnlySpan<byte> value, bool isHttp)
    {
        if (JsonErrorDetail.Describe(fault.Reason, value, isHttp) is { } jsonError)
            return jsonError;
        var field = fault.Field
            ?? fault.Reason switch
            {
                FaultReason.InvalidTimestamp => "timestamp",
                FaultReason.InvalidEventId => "event_id",
                _ => null,
            };
        if (
            field is null
            || fault.Reason
                is FaultReason.DuplicateField
                    or FaultReason.InvalidHeader
                    or FaultReason.ConflictingDuplicate
            || !TryParse(value, out var json)
        )
            return fault.Detail;
        using (json)
        {
            var sentValue = Find(json.RootElement, field);
            if (fault.Reason == FaultReason.InvalidLabel)
                return LabelReader.Check(Encoding.UTF8.GetBytes($"{sentValue}")) ?? fault.Detail;
            if (fault.Reason == FaultReason.TimestampOutOfRange)
                return $"timestamp must be between the year 2000 and 24 hours after the event is received; {FormatValue(sentValue)} was sent."
                    + (
                        isHttp
                            ? " If the client's clock may be wrong, send its current time in the X-Sent-At header."
                            : ""
                    );
            var text = sentValue is { ValueKind: JsonValueKind.String } element ? element.GetString()! : "";
            return fault.Reason == FaultReason.MissingField
                ? $"{field} is required: {DescribeExpected(json.RootElement, field, "")}.{SuggestRename(json.RootElement, field)}"
                : $"{field} must be {DescribeExpected(json.RootElement, field, text)}; {FormatValue(sentValue)} was sent.";
        }
    }

    static bool TryParse(ReadOnlySpan<byte> value, out JsonDocument json)
    {
        json = null!;
        try
        {
            // JsonDocument takes quadratic time for deep nesting, which the parser tolerates in fields that it ignores.
            var reader = new Utf8JsonReader(value, new JsonReaderOptions { MaxDepth = 4 * EventLimits.DepthMax });
            return JsonDocument.TryParseValue(ref reader, out json!)
                && json.RootElement.ValueKind == JsonValueKind.Object;
        }
        catch (JsonException)
        {
            return false;
        }
    }

    static JsonElement? Find(JsonElement root, string path)
    {
        var current = root;
        foreach (var name in path.Split('.'))
            if (current.ValueKind != JsonValueKind.Object || !current.TryGetProperty(name, out current))
                return null;
        return current;
    }

    /// <summary>Describes a field's valid values. Enum values similar to the input are listed first.</summary>
    static string DescribeExpected(JsonElement root, string field, string sentValue)
    {
        if (field is "timestamp")
            return TimeForms.Wanted;
        if (field is "event_id")
            return "a UUID that is not all zeros, or omitted to derive an id from the batch";
        if (field is "data" or "metadata")
            return "a JSON object";
        if (field is "event_type")
            return ListAllowedValues(EventWords.Types, sentValue);
        var type = Find(root, "event_type") is { ValueKind: JsonValueKind.String } text
            ? EventWords.Types.Find(text.GetString()!)
            : null;
        var rule = type is null
            ? null
            : FieldRule
                .GetRules(EventTypes.Parse(Encoding.ASCII.GetBytes(type)))
                .FirstOrDefault(r => r.Field.Path() == field);
        return rule?.AllowedValues is { } allowedValues
            ? ListAllowedValues(allowedValues, sentValue)
            : rule?.Kind switch
            {
                FieldKind.Number => "a number",
                FieldKind.Positive => "a number, 0 or more",
                FieldKind.Boolean => "true or false",
                FieldKind.Text => "a string",
                _ => $"a string of 1 to {EventLimits.KeyCharactersMax} characters "
                    + "without control characters, or an integer",
            };
    }

    static string ListAllowedValues(WordList allowedValues, string sentValue)
    {
        var names = allowedValues.Names.ToList();
        var nearest =
            sentValue.Length == 0 ? [] : NearNames.Of(NearNames.Shown(sentValue).ToLowerInvariant(), names).ToList();
        return "one of " + string.Join(", ", nearest.Concat(names.Except(nearest)));
    }

    /// <summary>Suggests an existing field whose name may be a misspelling of the missing field.</summary>
    static string SuggestRename(JsonElement root, string field)
    {
        var (parent, name) = field.StartsWith("data.", StringComparison.Ordinal)
            ? (Find(root, "data"), field[5..])
            : (root, field);
        var similarName = parent is { ValueKind: JsonValueKind.Object } fields
            ? NearNames.Like(name, fields.EnumerateObject().Select(f => f.Name).Where(n => n != name)).FirstOrDefault()
            : null;
        return similarName is null ? "" : $" Did you mean to rename the field {NearNames.Shown(similarName)}?";
    }

    static string FormatValue(JsonElement? sentValue) =>
        sentValue is null ? "nothing" : NearNames.Shown(sentValue.Value.GetRawText());
}
