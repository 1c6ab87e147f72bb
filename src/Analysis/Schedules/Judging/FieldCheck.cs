using Pipeline.Analysis.NamedEvents;
using Pipeline.Analysis.Schedules.Running;
using Pipeline.Hosting.Http.Queries;
using Pipeline.Sinks.NamedEvents;
using Pipeline.Sinks.Schedules;

namespace Pipeline.Analysis.Schedules.Judging;

/// <param name="HasEvents">Whether the window has events with the name, whatever their fields.</param>
/// <param name="Faults">
/// Why a subject's events can't be judged. <see cref="Subject.Whole"/> stands for all subjects.
/// </param>
sealed record FieldFindings(bool HasEvents, Dictionary<Subject, string> Faults);

/// <summary>
/// Checks that named events still have the fields that a schedule reads. Its jobs can't tell: to an algorithm, a
/// renamed field looks like a quiet day.
/// </summary>
sealed class FieldCheck(NamedEventReader reader)
{
    public async Task<FieldFindings> CheckAsync(Schedule schedule, DateTime due, CancellationToken cancellationToken)
    {
        var (from, to) = schedule.GetWindow(due);
        var all = NamedEventRequest.CreateQuery(schedule.Tenant, schedule.Input.Event!) with
        {
            GroupBy = schedule.Input.EventsWithAllKeys.GroupBy!,
        };
        List<DateTime> edges = schedule.Input.SilentFor is null
            ? [.. schedule.EnumerateBuckets(schedule.GetBucketBefore(from, 0)).TakeWhile(start => start < to), to]
            : [from, due];
        all = all with { Scope = all.Scope with { Edges = edges } };
        // Anyone with a public key can send an interaction with the name of a custom event.
        if (all.EventType is null && await reader.IsCustomAsync(all, cancellationToken))
            all = all with { Filters = [.. all.Filters, new KeyFilter("event_type", "=", "custom")] };
        var named = new NamedEventQuery(all.Scope, all.Name)
        {
            Filters = [.. all.Filters.Where(f => f.Key == "event_type")],
        };
        if ((await reader.ReadSeriesAsync(named, cancellationToken)).Count == 0)
            return new(HasEvents: false, []);
        if (all.EventType != "custom" && (await reader.ReadGapsAsync(all, cancellationToken)).HasHiddenTexts)
            return new(HasEvents: true, new() { [Subject.Whole] = NamedEventInputs.HiddenTexts });

        foreach (
            var use in all.KeyUses.Where(use => use.Parameter != "value" && NamedEventQuery.IsField(use.Key)).Distinct()
        )
        {
            var buckets = await reader.ReadSeriesAsync(named with { Value = use.Key }, cancellationToken);
            // A field such as an error code can be absent for days.
            if (buckets.TrueForAll(bucket => bucket.Missing == bucket.Count))
                buckets.InsertRange(
                    0,
                    await reader.ReadSeriesAsync(
                        named with
                        {
                            Value = use.Key,
                            Scope = all.Scope with { Edges = [edges[0].AddDays(-7), edges[0]] },
                        },
                        cancellationToken
                    )
                );
            if (FindFault(use, buckets) is { } fault)
                return new(HasEvents: true, new() { [Subject.Whole] = fault });
        }
        Dictionary<Subject, string> faults = [];
        if (all.Value is null || !NamedEventRequest.NeedsValue(schedule.Input.Metric))
            return new(HasEvents: true, faults);
        var rows = await reader.ReadSeriesAsync(all with { GroupBy = schedule.Input.EachKeys }, cancellationToken);
        foreach (
            var group in rows.Where(row => row.Keys is [] or [not null, ..])
                .GroupBy(row => NamedEventSubjects.CreateRun(schedule, due, all, row.Keys!).Subject)
        )
            if (FindFault(new("value", all.Value), [.. group]) is { } fault)
                faults[group.Key] = fault;
        return new(HasEvents: true, faults);
    }

    /// <param name="buckets">The buckets that have events, oldest first.</param>
    static string? FindFault(KeyUse use, List<NamedEventGroup> buckets)
    {
        var lastWithField = buckets.FindLastIndex(bucket => bucket.Missing < bucket.Count);
        if (lastWithField < 0)
            return buckets is [] ? null : $"No recent event has {use.Key}. It may be misspelled, or have been renamed.";
        var last = buckets[lastWithField];
        if (use.NeedsNumber && 2 * last.NonNumeric >= last.Count - last.Missing)
            return $"{use.Key} isn't a number in the newest events. Send it as a number, or use share for true and false.";
        // A field that most events never had is optional. For another, a few events without it can be chance.
        var earlier = buckets[..(lastWithField + 1)];
        var missingShare = (double)earlier.Sum(bucket => bucket.Missing!.Value) / earlier.Sum(bucket => bucket.Count);
        return
            missingShare < 0.5
            && Math.Pow(missingShare, buckets[(lastWithField + 1)..].Sum(bucket => bucket.Count)) < 0.001
            ? $"The newest events don't have {use.Key}. It may have been renamed."
            : null;
    }
}
