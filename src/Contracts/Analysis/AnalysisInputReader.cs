using System.Buffers.Binary;
using System.Runtime.InteropServices;

namespace Pipeline.Contracts.Analysis;

/// <summary>
/// Reads <c>input</c>, which has exactly one of <c>values</c>, <c>columns</c>, <c>texts</c>, <c>f64le</c>,
/// <c>events</c> and <c>labels</c>. A null in a list of numbers is a missing value and is read as NaN.
/// </summary>
static class AnalysisInputReader
{
    const string InputKinds = "values, columns, texts, f64le, events, labels";

    /// <summary>The same limit as in the statistics API.</summary>
    const int MaxDays = 36_600;

    /// <summary>A field's name after <c>data.</c>.</summary>
    const int MaxKeyCharacters = EventLimits.KeyCharactersMax + 5;

    public static AnalysisInput? Read(ref Utf8JsonReader reader, ReadOnlySpan<byte> json, string path)
    {
        var fields = new JsonFields(path);
        AnalysisInput? input = null;
        if (!fields.ExpectObjectOrNull(ref reader))
            return null;
        while (fields.MoveNext(ref reader, out var name))
        {
            AnalysisInput? fieldInput =
                reader.TokenType == JsonTokenType.Null
                    ? null
                    : name switch
                    {
                        "values" => new ValuesInput(
                            ReadNumbers(ref reader, fields.GetPath(name), AnalysisLimits.ValuesMax)
                        ),
                        "columns" => ReadColumns(ref reader, fields.GetPath(name)),
                        "texts" => new TextsInput(ReadTexts(ref reader, fields.GetPath(name))),
                        "f64le" => new ValuesInput(ReadBase64Doubles(ref reader, fields.GetPath(name))),
                        "events" => ReadEventsInput(ref reader, fields.GetPath(name)),
                        "labels" => LabelsInputReader.Read(ref reader, json),
                        _ => throw fields.UnknownField(InputKinds),
                    };
            if (fieldInput is not null && input is not null)
                throw JsonFields.Invalid(path, $"input must have only one of {InputKinds}.");
            input ??= fieldInput;
        }
        return input ?? throw JsonFields.Invalid(path, $"input must have one of {InputKinds}.");
    }

    static double[] ReadNumbers(ref Utf8JsonReader reader, string path, int maxCount)
    {
        if (reader.TokenType != JsonTokenType.StartArray)
            throw JsonFields.Invalid(path, "Expected an array of numbers.");
        var numbers = new List<double>();
        while (reader.Read() && reader.TokenType != JsonTokenType.EndArray)
        {
            if (numbers.Count == maxCount)
                throw new AnalysisException(
                    new AnalysisFault(
                        AnalysisFaultCode.TooLarge,
                        $"A JSON request is limited to {AnalysisLimits.ValuesMax} numbers. Send larger inputs as application/x-float64.",
                        path
                    )
                );
            var number = reader.TokenType switch
            {
                JsonTokenType.Null => double.NaN,
                JsonTokenType.Number => JsonNumbers.ToDouble(reader.ValueSpan),
                _ => throw JsonFields.Invalid($"{path}/{numbers.Count}", "Expected a number or null."),
            };
            if (double.IsInfinity(number))
                throw JsonFields.Invalid(
                    $"{path}/{numbers.Count}",
                    "This number is outside the range of a 64-bit float."
                );
            numbers.Add(number);
        }
        return [.. numbers];
    }

    static ColumnsInput ReadColumns(ref Utf8JsonReader reader, string path)
    {
        var fields = new JsonFields(path);
        var (names, columns, remaining) = (
            new List<string>(),
            new List<ReadOnlyMemory<double>>(),
            AnalysisLimits.ValuesMax
        );
        fields.ExpectObject(ref reader);
        while (fields.MoveNext(ref reader, out var name))
        {
            if (names.Count == AnalysisLimits.ColumnsMax)
                throw new AnalysisException(
                    new AnalysisFault(
                        AnalysisFaultCode.TooLarge,
                        $"A request is limited to {AnalysisLimits.ColumnsMax} columns.",
                        path
                    )
                );
            var column = ReadNumbers(ref reader, fields.GetPath(name), remaining);
            remaining -= column.Length;
            names.Add(name);
            columns.Add(column);
        }
        return names.Count > 0
            ? new ColumnsInput(names, columns)
            : throw JsonFields.Invalid(path, "columns must contain at least one column.");
    }

    static List<string> ReadTexts(ref Utf8JsonReader reader, string path)
    {
        if (reader.TokenType != JsonTokenType.StartArray)
            throw JsonFields.Invalid(path, "Expected an array of strings.");
        var texts = new List<string>();
        while (reader.Read() && reader.TokenType != JsonTokenType.EndArray)
        {
            if (texts.Count == AnalysisLimits.TextsMax)
                throw new AnalysisException(
                    new AnalysisFault(
                        AnalysisFaultCode.TooLarge,
                        $"A request is limited to {AnalysisLimits.TextsMax} texts.",
                        path
                    )
                );
            texts.Add(
                reader.TokenType == JsonTokenType.String
                    ? reader.GetString()!
                    : throw JsonFields.Invalid($"{path}/{texts.Count}", "Expected a string.")
            );
        }
        return texts;
    }

    /// <summary>Decodes a Base64 (RFC 4648) string of little-endian IEEE 754 doubles.</summary>
    static double[] ReadBase64Doubles(ref Utf8JsonReader reader, string path)
    {
        if (reader.TokenType != JsonTokenType.String || !reader.TryGetBytesFromBase64(out var bytes))
            throw JsonFields.Invalid(path, "Expected a base64 string.");
        if (bytes.Length % sizeof(double) != 0)
            throw JsonFields.Invalid(
                path,
                $"The data has {bytes.Length} bytes, which is not a whole number of 8-byte floats."
            );
        return bytes.Length / sizeof(double) <= AnalysisLimits.ValuesMax
            ? FromLittleEndian(bytes)
            : throw new AnalysisException(
                new AnalysisFault(
                    AnalysisFaultCode.TooLarge,
                    $"A request is limited to {AnalysisLimits.ValuesMax} numbers.",
                    path
                )
            );
    }

    static double[] FromLittleEndian(ReadOnlySpan<byte> bytes)
    {
        var values = new double[bytes.Length / sizeof(double)];
        if (BitConverter.IsLittleEndian)
            bytes.CopyTo(MemoryMarshal.AsBytes(values.AsSpan()));
        else
            for (var i = 0; i < values.Length; i++)
                values[i] = BinaryPrimitives.ReadDoubleLittleEndian(bytes[(i * sizeof(double))..]);
        return values;
    }

    static EventsInput ReadEventsInput(ref Utf8JsonReader reader, string path)
    {
        var fields = new JsonFields(path);
        var input = new EventsInput("", null, null, null, null, null);
        fields.ExpectObject(ref reader);
        while (fields.MoveNext(ref reader, out var name))
            input = name switch
            {
                "metric" => input with
                {
                    Metric = fields.ReadString(ref reader, AnalysisLimits.MetricCharactersMax) ?? "",
                },
                "project_id" => input with { ProjectId = fields.ReadString(ref reader, EventLimits.KeyCharactersMax) },
                "user_id" => input with { UserId = fields.ReadString(ref reader, EventLimits.KeyCharactersMax) },
                "from" when JsonFields.ReadDateOrNull(ref reader) is { } date => input with { FromDate = date },
                "from" => input with { From = fields.ReadTime(ref reader) },
                "to" when JsonFields.ReadDateOrNull(ref reader) is { } date => input with { ToDate = date },
                "to" when reader.TokenType == JsonTokenType.String && reader.ValueTextEquals("now"u8) => input with
                {
                    EndsNow = true,
                },
                "to" => input with { To = fields.ReadTime(ref reader) },
                "days" => input with { Days = fields.ReadInt32(ref reader, 1, MaxDays) },
                "bucket" => input with { Bucket = fields.ReadString(ref reader, 16) },
                "tz" => input with { Zone = fields.ReadString(ref reader, 64) },
                "skip_empty" => input with { SkipEmpty = fields.ReadBoolean(ref reader) },
                "name" => input with { Name = fields.ReadString(ref reader, EventLimits.KeyCharactersMax) },
                "type" => input with { Type = fields.ReadString(ref reader, EventLimits.KeyCharactersMax) },
                "value" when reader.TokenType == JsonTokenType.StartArray => input with
                {
                    Values = ReadTexts(ref reader, fields.GetPath(name)) is [_, ..] keys ? keys : null,
                },
                "value" => input with { Value = fields.ReadString(ref reader, MaxKeyCharacters) },
                "filter" when reader.TokenType is JsonTokenType.StartArray or JsonTokenType.String => input with
                {
                    Conditions = ReadConditions(ref reader, fields.GetPath(name)),
                },
                "share" => input with { Share = ReadConditions(ref reader, fields.GetPath(name)) },
                "distinct" => input with { Distinct = fields.ReadString(ref reader, MaxKeyCharacters) },
                "filter" => input with { Filter = ReadFilter(ref reader, fields.GetPath(name)) },
                "group_by" when reader.TokenType == JsonTokenType.StartArray => input with
                {
                    GroupBy = ReadTexts(ref reader, fields.GetPath(name)) is [_, ..] keys ? keys : null,
                },
                "group_by" => input with
                {
                    GroupBy = fields.ReadString(ref reader, MaxKeyCharacters) is { } key ? [key] : null,
                },
                _ => throw fields.UnknownField(
                    "metric, project_id, user_id, from, to, days, bucket, tz, skip_empty, name, type, value, filter, group_by, distinct, share"
                ),
            };
        if (
            input
            is { NameOrType: null }
                and not { Fields: [], Filter: null, Conditions: null, GroupBy: null, Distinct: null, Share: null }
        )
            throw JsonFields.Invalid(
                $"{path}/name",
                "value, filter, group_by, distinct and share require name, the name of an event, or type."
            );
        if (input is { NameOrType: not null, Metric: "" })
            input = input with
            {
                Metric =
                    input.Share is not null ? "share"
                    : input.Distinct is not null ? "distinct_count"
                    : input.Values is not null ? "values"
                    : "count",
            };
        if (input.Metric.Length == 0)
            throw JsonFields.Invalid($"{path}/metric", "metric is required.");
        CheckWindow(input, path);
        return input;
    }

    /// <summary>Reads one text or a list of them. An empty list is null.</summary>
    static List<string>? ReadConditions(ref Utf8JsonReader reader, string path) =>
        reader.TokenType switch
        {
            JsonTokenType.Null => null,
            JsonTokenType.String => [reader.GetString()!],
            _ => ReadTexts(ref reader, path) is [_, ..] texts ? texts : null,
        };

    /// <summary>Converts numbers to the text that is stored for them, so that 2.0 matches 2.</summary>
    static Dictionary<string, string>? ReadFilter(ref Utf8JsonReader reader, string path)
    {
        var (fields, filter) = (new JsonFields(path), new Dictionary<string, string>());
        if (!fields.ExpectObjectOrNull(ref reader))
            return null;
        while (fields.MoveNext(ref reader, out var key))
            filter[key] = reader.TokenType switch
            {
                JsonTokenType.String => reader.GetString()!,
                JsonTokenType.Number when reader.ValueSpan.ContainsAny(".eE"u8) => fields
                    .ReadDouble(ref reader)
                    .ToString(CultureInfo.InvariantCulture),
                JsonTokenType.Number or JsonTokenType.True or JsonTokenType.False => Encoding.ASCII.GetString(
                    reader.ValueSpan
                ),
                _ => throw fields.InvalidValue("a string, a number, true or false"),
            };
        return filter.Count > 0 ? filter : null;
    }

    static void CheckWindow(EventsInput input, string path)
    {
        if (input is { Days: not null } and not { From: null, FromDate: null, To: null, ToDate: null, EndsNow: false })
            throw JsonFields.Invalid($"{path}/days", "Give either days, or from and to.");
        if (input.From >= input.To)
            throw ReversedRangeError($"{input.From.Value.UtcDateTime:s}Z", $"{input.To.Value.UtcDateTime:s}Z");
        if (input.FromDate > input.ToDate)
            throw ReversedRangeError($"{input.FromDate:O}", $"{input.ToDate:O}");

        AnalysisException ReversedRangeError(string from, string to) =>
            JsonFields.Invalid($"{path}/to", $"from must be before to, but from is {from} and to is {to}.");
    }
}
