using Pipeline.Analysis.EventInputs;
using Pipeline.Hosting.Http.Queries;
using Pipeline.Hosting.Privacy;

namespace Pipeline.Analysis.Schedules;

/// <summary>What the console needs of a file's entry to describe the schedule and link to its chart.</summary>
static class ScheduleOutline
{
    static readonly string[] TextFields = ["name", "type", "metric", "distinct", "each", "project_id", "silent_for"];

    /// <returns>JSON, or null if the entry could name a person, because no erasure can change the file.</returns>
    public static string? Write(Schedule schedule, YamlFields input)
    {
        if (
            schedule.Input.UserId is not null
            || schedule.Input.Event is { } named && EventQueryRequest.ReadConditions(named).Any(CouldNamePerson)
        )
            return null;
        var fields = TextFields.Where(input.Has).ToDictionary(name => name, name => (JsonNode?)input.GetString(name));
        foreach (var name in ((string[])["value", "filter", "share", "group_by"]).Where(input.Has))
            fields[name] = input.GetValue(name);
        var limits = schedule.Parameters?.Where(p =>
            p.Key is "min" or "max" && p.Value?.GetValueKind() == JsonValueKind.Number
        );
        return JsonSerializer.Serialize(
            new
            {
                time_zone = schedule.Due.Zone.Id,
                parameters = (limits ?? []).ToDictionary(),
                input = fields,
            }
        );
    }

    /// <summary>A user id can be any text or number, in any field.</summary>
    static bool CouldNamePerson(KeyFilter filter) =>
        !EventQueryRequest.IsImpersonal(filter.Key)
        && filter.Text is { } text
        && (filter.IsComparison ? PersonFields.HoldsId(filter.Key) : !bool.TryParse(text, out _));
}
