using Pipeline.Sinks.Schedules;

namespace Pipeline.Analysis.Schedules.Judging;

/// <summary>A bucket, an event or a user in a job's input.</summary>
sealed record InputRow(DateTime? Time, string? LocalDate, string? UserId, double? Value);

/// <summary>A job's input, as far as its metadata describes it.</summary>
sealed class JudgedInput(JsonElement metadata)
{
    /// <summary>The starts of the buckets. Empty if the input has none.</summary>
    public DateTime[] Times { get; } = ReadTimes(metadata, "rows");

    /// <summary>The value of each bucket, or null unless the input is one column of buckets.</summary>
    public double?[]? Values { get; } =
        Get(metadata, "values").ValueKind == JsonValueKind.Array
            ? [.. GetItems(metadata, "values").Select(ToNumber)]
            : null;

    public double Count =>
        Times.Length > 0 ? Times.Length
        : GetItems(metadata, "users") is [_, ..] users ? users.Length
        : ToNumber(Get(metadata, "n")) ?? 0;

    /// <summary>The warnings that limit the result, each after a space.</summary>
    public string Warnings =>
        string.Concat(
            from warning in GetItems(metadata, "warnings")
            where $"{Get(warning, "code")}" is "hidden_texts" or "events_expired" or "too_many_fields"
            select $" {Get(warning, "message")}"
        );

    /// <returns>The rows at the positions in a field of the result, or null if the field has another shape.</returns>
    public List<InputRow>? ReadRows(JsonElement result, string field)
    {
        var (items, count) = (GetItems(result, field), Count);
        var isValid = Array.TrueForAll(items, item =>
            ToNumber(item) is { } index && double.IsInteger(index) && index >= 0 && index < count
        );
        if (!isValid || Get(result, field).ValueKind != JsonValueKind.Array)
            return null;
        var (dates, users, eventTimes) = (
            GetItems(metadata, "dates"),
            GetItems(metadata, "users"),
            ReadTimes(metadata, "index_rows")
        );
        var ownValues = field == "indexes" ? GetItems(result, "values") : [];
        return
        [
            .. items
                .Select(item => (int)item.GetDouble())
                .Select(
                    (index, n) =>
                        new InputRow(
                            index < Times.Length ? Times[index]
                                : n < eventTimes.Length ? eventTimes[n]
                                : null,
                            index < dates.Length ? dates[index].GetString() : null,
                            index < users.Length ? users[index].GetString() : null,
                            Values?.ElementAtOrDefault(index) ?? ToNumber(ownValues.ElementAtOrDefault(n))
                        )
                ),
        ];
    }

    public ScheduleChart? CreateChart(List<InputRow> anomalies, double? low, double? high)
    {
        var times = Times.TakeLast(ScheduleChart.PointsMax).ToList();
        return Values is null
            ? null
            : new(
                times,
                [.. Values.TakeLast(times.Count)],
                [.. times.Intersect(anomalies.Select(row => row.Time ?? default))],
                low,
                high,
                GetItems(metadata, "dates") is [_, ..] dates
                    ? [.. dates.TakeLast(times.Count).Select(d => $"{d}")]
                    : null
            );
    }

    public static JsonElement Get(JsonElement json, string name) =>
        json.ValueKind == JsonValueKind.Object && json.TryGetProperty(name, out var value) ? value : default;

    public static double? ToNumber(JsonElement json) =>
        json.ValueKind == JsonValueKind.Number && json.TryGetDouble(out var value) && double.IsFinite(value)
            ? value
            : null;

    static JsonElement[] GetItems(JsonElement json, string name) =>
        Get(json, name) is { ValueKind: JsonValueKind.Array } array ? [.. array.EnumerateArray()] : [];

    static DateTime[] ReadTimes(JsonElement metadata, string name) =>
        Array.ConvertAll(GetItems(metadata, name), time => time.GetDateTimeOffset().UtcDateTime);
}
