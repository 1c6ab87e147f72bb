using System.Security.Cryptography;
using Pipeline.Analysis.EventInputs;
using Pipeline.Hosting.Http.Queries;
using Pipeline.Hosting.Privacy;
using Pipeline.Hosting.Yaml;

namespace Pipeline.Analysis.Schedules;

/// <summary>
/// Reads a schedule of the API. It is a file's entry as JSON, with limits that protect other tenants.
/// </summary>
static class StoredSchedule
{
    public const int PerTenantMax = 50,
        TimeoutSecondsMax = 60;

    static readonly TimeSpan IntervalMin = TimeSpan.FromMinutes(5);

    /// <param name="definition">
    /// A JSON object without duplicate properties. It may repeat the tenant and the name.
    /// </param>
    /// <exception cref="ScheduleException"/>
    public static Schedule Read(string tenant, string name, JsonElement definition)
    {
        // PostgreSQL can't store this character, so every run would fail.
        if (definition.GetRawText().Contains(@"\u0000", StringComparison.Ordinal))
            throw Invalid("it must not contain the character NUL.");
        var entry = ToEntry(name, definition);
        var fields = entry.Fields ?? throw Invalid("it must be an object.");
        foreach (var (field, value) in ((string, string)[])[("name", name), ("tenant", tenant), ("priority", "low")])
            if (!fields.TryAdd(field, new Node(1, 0, value)) && fields[field].Text != value)
                throw Invalid($"{field} must be {NearNames.Shown(value)}, or be left out.");
        fields.TryAdd("timeout_seconds", new Node(1, 0, $"{TimeoutSecondsMax}"));
        var schedule = ScheduleEntry.Read(name, entry);
        if (schedule.TimeoutMs > TimeoutSecondsMax * 1000)
            throw Invalid($"timeout_seconds must be at most {TimeoutSecondsMax}. The schedules file allows more.");
        // In UTC, no change of the clocks shortens a gap. An expression repeats its minutes in every hour.
        var times = DueTimes
            .Parse(fields["cron"].Text!)
            .After(new DateTime(2001, 1, 1, 0, 0, 0, DateTimeKind.Utc))
            .Take(300)
            .ToList();
        if (times.Zip(times.Skip(1), (one, next) => next - one).Any(gap => gap < IntervalMin))
            throw Invalid("cron must leave at least five minutes between runs, as */5 * * * * does.");
        // The title and the input stay in the definition alone, because an erasure deletes that, but not the state.
        return schedule with
        {
            IsStored = true,
            Title = null,
            Outline = null,
            Digest = SHA256.HashData(schedule.Digest),
        };

        ScheduleException Invalid(string problem) => new(name, 0, problem);
    }

    /// <summary>Returns the users whose erasure deletes the schedule.</summary>
    public static string[] GetUserIds(Schedule schedule) =>
        Normalize(GetValues(schedule, filter => PersonFields.HoldsId(filter.Key)).Append(schedule.Input.UserId));

    /// <summary>
    /// Returns the values for which an erasure counts the schedule as kept. A short number is far more likely a setting
    /// or a code than an id.
    /// </summary>
    public static string[] GetOtherValues(Schedule schedule) =>
        Normalize(
            GetValues(schedule, f =>
                !PersonFields.HoldsId(f.Key) && f.Text is { } text && (text.Length > 4 || !text.All(char.IsAsciiDigit))
            )
        );

    static IEnumerable<string?> GetValues(Schedule schedule, Predicate<KeyFilter> matches) =>
        from filter in schedule.Input.Event is { } named ? EventQueryRequest.ReadConditions(named) : []
        where !filter.IsComparison && !EventQueryRequest.IsImpersonal(filter.Key) && matches(filter)
        select filter.Text;

    static string[] Normalize(IEnumerable<string?> values) =>
        [.. values.OfType<string>().Select(IdText.Normal).Where(value => value.Length > 0)];

    /// <summary>JSON is YAML, once the serializer has escaped the characters that YAML reads as line breaks.</summary>
    static Node ToEntry(string name, JsonElement definition)
    {
        var entry = ScheduleFile.ParseYaml(JsonSerializer.Serialize(definition), name) ?? new Node(1, 0);
        // In JSON, null means that a field is left out.
        foreach (var fields in new[] { entry.Fields, entry.Fields?.GetValueOrDefault("input")?.Fields })
        foreach (var (field, _) in fields?.Where(f => f.Value.IsEmpty).ToList() ?? [])
            fields!.Remove(field);
        return entry;
    }
}
