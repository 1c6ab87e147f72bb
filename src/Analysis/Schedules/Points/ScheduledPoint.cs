using Pipeline.Sinks.Influx;

namespace Pipeline.Analysis.Schedules.Points;

/// <summary>
/// Converts a run's result to points of the measurement <c>scheduled_analyses</c>. Scalar values become one point at
/// the due time (<c>part=run</c>). Arrays become one point per input bucket or user (<c>part=row</c>), or per bucket
/// after the window (<c>part=ahead</c>). If a newer run has already written its points, only the scalar values are
/// written, so that the newer points aren't overwritten.
/// </summary>
static class ScheduledPoint
{
    /// <summary>Writes nothing if the run has no result.</summary>
    public static void Write(LineProtocol lines, Schedule schedule, FinishedRun run)
    {
        if (run.Result is null)
            return;
        using var parsed = JsonDocument.Parse(run.Result);
        var result = parsed.RootElement;
        var (due, getTags) = (run.Run.DueAt, CreateTagFactory(schedule, run.Run));
        WritePoint(
            lines,
            getTags("run", run.Run.UserId),
            due,
            result
                .EnumerateObject()
                .Where(f => f.Value.ValueKind is JsonValueKind.Number or JsonValueKind.True or JsonValueKind.False)
                .Select(f => (f.Name, f.Value))
        );
        if (!run.IsLatest)
            return;
        var (times, users) = (GetStrings(run.Metadata, "rows"), GetStrings(run.Metadata, "users"));
        var rows = GetRowValues(result, schedule.Points.Rows, Math.Max(times.Count, users.Count));
        for (var i = 0; i < times.Count; i++)
            WritePoint(
                lines,
                getTags("row", run.Run.UserId),
                DateTime.Parse(times[i], CultureInfo.InvariantCulture, DateTimeStyles.AdjustToUniversal),
                rows[i]
            );
        for (var i = 0; i < users.Count; i++)
            WritePoint(lines, getTags("row", users[i]), due, rows[i]);
        var steps = schedule
            .Points.Ahead.Select(name => GetArray(result, name) is { } array ? array.GetArrayLength() : 0)
            .DefaultIfEmpty(0)
            .Max();
        foreach (var (i, time) in schedule.EnumerateBuckets(schedule.GetWindow(due).To).Take(steps).Index())
            WritePoint(lines, getTags("ahead", run.Run.UserId), time, GetValuesAt(result, schedule.Points.Ahead, i));
    }

    static Func<string, string?, (string, string?)[]> CreateTagFactory(Schedule schedule, ScheduledRun run) =>
        (part, user) =>
            [
                ("algorithm", schedule.Algorithm),
                ("group", run.GroupLabel),
                (InfluxErasure.HasGroupTag, run.GroupLabel is null ? null : "true"),
                ("metric", schedule.Input.Event is null ? null : schedule.Input.MetricLabel),
                ("part", part),
                ("project_id", run.ProjectId),
                ("schedule", schedule.Name),
                ("user_id", user),
            ];

    static List<string> GetStrings(string? metadata, string name)
    {
        if (metadata is null)
            return [];
        using var parsed = JsonDocument.Parse(metadata);
        return parsed.RootElement.TryGetProperty(name, out var rows) && rows.ValueKind == JsonValueKind.Array
            ? [.. rows.EnumerateArray().Select(r => r.GetString()!)]
            : [];
    }

    static JsonElement? GetArray(JsonElement result, string name) =>
        result.TryGetProperty(name, out var array) && array.ValueKind == JsonValueKind.Array ? array : null;

    /// <summary>
    /// Groups the arrays' values by input row, as the view <c>panel_schedule_points</c> does. An array that is shorter
    /// than the input belongs to the rows in <c>indexes</c> if it has their length, and otherwise to the last rows.
    /// </summary>
    static ILookup<int, (string, JsonElement)> GetRowValues(
        JsonElement result,
        IReadOnlyList<string> names,
        int rowCount
    )
    {
        JsonElement[] GetItems(string name) => GetArray(result, name) is { } array ? [.. array.EnumerateArray()] : [];
        var indexes = GetItems("indexes");
        int GetRow(int i, int length) =>
            length >= rowCount ? i
            : length != indexes.Length ? i + rowCount - length
            : indexes[i].ValueKind == JsonValueKind.Number && indexes[i].TryGetDouble(out var row) ? (int)row
            : -1;
        var values =
            from name in names
            let items = GetItems(name)
            from item in items.Index()
            select (Row: GetRow(item.Index, items.Length), Field: (name, item.Item));
        return values.ToLookup(v => v.Row, v => v.Field);
    }

    static IEnumerable<(string, JsonElement)> GetValuesAt(JsonElement result, IReadOnlyList<string> names, int index) =>
        from name in names
        let array = GetArray(result, name)
        where array is { } values && index < values.GetArrayLength()
        select (name, array.Value[index]);

    /// <summary>
    /// Writes one point. All numbers are floats, because an InfluxDB field has one type. Missing values, such as the
    /// score of a day without work, are omitted.
    /// </summary>
    static void WritePoint(
        LineProtocol lines,
        (string Name, string? Value)[] tags,
        DateTime time,
        IEnumerable<(string Name, JsonElement Value)> fields
    )
    {
        var hasFields = false;
        foreach (var (name, value) in fields)
        {
            var isNumber = value.ValueKind == JsonValueKind.Number;
            // InfluxDB would reject the whole line for one invalid field.
            if (
                name.Length == 0
                || (
                    isNumber
                        ? !double.IsFinite(value.GetDouble())
                        : value.ValueKind is not (JsonValueKind.True or JsonValueKind.False)
                )
            )
                continue;
            if (!hasFields)
                BeginLine(lines, tags);
            hasFields = true;
            lines.WriteRaw(","u8);
            // Prefix reserved names. Pipeline uses "count" to count points, and InfluxDB reserves "time".
            lines.WriteFieldKey(Encoding.UTF8.GetBytes(name is "count" or "time" ? $"result_{name}" : name));
            lines.WriteRaw("="u8);
            if (isNumber)
                lines.WriteFloat(value.GetDouble());
            else
                lines.WriteRaw(value.ValueKind == JsonValueKind.True ? "true"u8 : "false"u8);
        }
        if (!hasFields)
            return;
        lines.WriteRaw(" "u8);
        lines.WriteInteger((Int128)(time - DateTime.UnixEpoch).Ticks * 100);
        lines.WriteRaw("\n"u8);
    }

    static void BeginLine(LineProtocol lines, (string Name, string? Value)[] tags)
    {
        lines.WriteRaw(Encoding.ASCII.GetBytes(InfluxErasure.AnalysesMeasurement));
        foreach (var (name, value) in tags)
        {
            if (string.IsNullOrEmpty(value))
                continue;
            lines.WriteRaw(","u8);
            lines.WriteTag(Encoding.UTF8.GetBytes(name));
            lines.WriteRaw("="u8);
            lines.WriteTag(Encoding.UTF8.GetBytes(value));
        }
        lines.WriteRaw(" count=1i"u8);
    }
}
