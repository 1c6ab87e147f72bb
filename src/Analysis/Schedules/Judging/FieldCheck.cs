using Pipeline.Analysis.EventInputs;
using Pipeline.Analysis.Schedules.Running;
using Pipeline.Sinks.EventQueries;
using Pipeline.Sinks.Schedules;

namespace Pipeline.Analysis.Schedules.Judging;

/// <param name="HasEvents">Whether the window has events with the name or type, whatever their fields.</param>
/// <param name="Faults">
/// Why a subject's events can't be judged. <see cref="Subject.Whole"/> stands for all subjects.
/// </param>
sealed record FieldFindings(bool HasEvents, Dictionary<Subject, string> Faults)
{
    /// <summary>The group without the field of <c>each</c>, and the fault if that field seems to be gone.</summary>
    public (Subject Subject, string Fault)? LostGroupKey { get; init; }

    public string? FindFault(Subject subject) =>
        Faults.GetValueOrDefault(Subject.Whole) ?? Faults.GetValueOrDefault(subject);
}

/// <summary>
/// Checks that events still have the fields that a schedule reads. Its jobs can't tell: to an algorithm, a
/// renamed field looks like a quiet day.
/// </summary>
sealed class FieldCheck(EventQueryReader reader)
{
    const int RowsMax = 200_000;

    public async Task<FieldFindings> CheckAsync(
        Schedule schedule,
        DateTime due,
        DateTime? previousDue,
        CancellationToken cancellationToken
    )
    {
        var all = await CreateQueryAsync(schedule, due, cancellationToken);
        var edges = all.Scope.Edges;
        var named = all.WithoutKeys() with { Types = all.FilteredTypes };
        if ((await reader.ReadSeriesAsync(named, cancellationToken)).Count == 0)
            return new(HasEvents: false, []);
        if (
            all.FilteredTypes is not [EventType.Custom]
            && (await reader.ReadGapsAsync(all, cancellationToken)).HiddenKeys.Count > 0
        )
            return new(HasEvents: true, new() { [Subject.Whole] = EventQueryInputs.HiddenTexts });
        var recentFrom = GetRecentFrom(schedule, due, previousDue);
        if (await FindArrayAsync(schedule, recentFrom, all, cancellationToken) is { } array)
            return new(HasEvents: true, new() { [Subject.Whole] = array });

        var findings = new FieldFindings(HasEvents: true, []);
        foreach (
            var use in all.KeyUses.Where(use => use.Parameter != "value" && EventQuery.IsField(use.Key)).Distinct()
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
            if (FindFault(use, buckets) is not { } fault)
                continue;
            if (
                use != new KeyUse("group_by", schedule.Input.GroupKey!)
                || buckets.TrueForAll(bucket => bucket.Missing == bucket.Count)
            )
                return new(HasEvents: true, new() { [Subject.Whole] = fault });
            findings = findings with
            {
                LostGroupKey = (EventQuerySubjects.CreateRun(schedule, due, all, [null]).Subject, fault),
            };
        }
        foreach (var field in all.Values)
        {
            var bySubject = all with
            {
                Value = field,
                GroupBy = schedule.Input.EachKeys,
                Groups = EventQuery.GroupsMax,
                RowsMax = RowsMax,
            };
            var rows = await reader.ReadSeriesAsync(bySubject, cancellationToken);
            if (rows.Count > RowsMax)
            {
                // The newest buckets matter most, so the earlier ones become one.
                var scope = all.Scope with
                {
                    Edges = [edges[0], .. edges.Skip(1).TakeLast(RowsMax / EventQuery.GroupsMax)],
                };
                rows = await reader.ReadSeriesAsync(
                    bySubject with
                    {
                        Scope = scope,
                        RowsMax = int.MaxValue,
                    },
                    cancellationToken
                );
            }
            foreach (
                var group in rows.Where(row => !row.IsOther)
                    .GroupBy(row => EventQuerySubjects.CreateRun(schedule, due, all, row.Keys!).Subject)
            )
                // Events that lack both the grouping field and the value are of another kind.
                if (
                    !(group.First().Keys is [null] && group.All(row => row.Missing == row.Count))
                    && FindFault(new("value", field), [.. group]) is { } fault
                )
                    findings.Faults[group.Key] = fault;
        }
        return findings;
    }

    /// <returns>The fault if a field that the schedule reads has recently been an array or an object.</returns>
    public async Task<string?> FindArrayAsync(
        Schedule schedule,
        DateTime due,
        DateTime? previousDue,
        CancellationToken cancellationToken
    )
    {
        var query = await CreateQueryAsync(schedule, due, cancellationToken);
        var from = GetRecentFrom(schedule, due, previousDue);
        // A sender whose older events can't be compared is silent, so it isn't missed.
        if (schedule.Input.SilentFor is not null)
            query = query with { Scope = query.Scope with { Edges = [from, query.Scope.Edges[^1]] } };
        return await FindArrayAsync(schedule, from, query, cancellationToken);
    }

    static DateTime GetRecentFrom(Schedule schedule, DateTime due, DateTime? previousDue) =>
        (previousDue ?? due) - schedule.Input.SilentFor ?? schedule.GetRecentFrom(due, previousDue);

    async Task<string?> FindArrayAsync(
        Schedule schedule,
        DateTime recentFrom,
        EventQuery query,
        CancellationToken cancellationToken
    )
    {
        var keys = query.KeyUses.Where(use => !use.IsNullTest).Select(use => use.Key);
        foreach (var key in keys.Where(EventQuery.IsField).Distinct())
            if (
                await reader.ReadLastArrayAsync(query, key, cancellationToken) is ({ } array, var plain)
                // A chart shows these events in the group (none), but that group's job doesn't get them.
                && (array >= recentFrom || !(plain > array) || key == schedule.Input.GroupKey)
            )
                return $"{key} is an array or an object in recent events, so it can't be compared. Send a single text, number or boolean.";
        return null;
    }

    /// <summary>Returns the query of the schedule's window, with all keys that it reads.</summary>
    async Task<EventQuery> CreateQueryAsync(Schedule schedule, DateTime due, CancellationToken cancellationToken)
    {
        var (from, to) = schedule.GetWindow(due);
        var query = EventQueryRequest.CreateQuery(schedule.Tenant, schedule.Input.Event!);
        List<DateTime> edges = schedule.Input.SilentFor is null
            ? [.. schedule.EnumerateBuckets(schedule.GetBucketBefore(from, 0)).TakeWhile(start => start < to), to]
            : [from, to.AddMinutes(1)];
        query = query with
        {
            GroupBy = schedule.Input.EventsWithAllKeys.GroupBy!,
            Scope = query.Scope with { Edges = edges },
        };
        // Anyone with a public key can send an interaction with the name of a custom event.
        return query.FilteredTypes.Length > 1 && await reader.IsCustomAsync(query, cancellationToken)
            ? query with
            {
                Types = [EventType.Custom],
            }
            : query;
    }

    /// <param name="buckets">The buckets that have events, oldest first.</param>
    static string? FindFault(KeyUse use, List<EventGroup> buckets)
    {
        var lastWithField = buckets.FindLastIndex(bucket => bucket.Missing < bucket.Count);
        if (lastWithField < 0)
            return buckets is [] ? null : $"No recent event has {use.Key}. It may be misspelled, or have been renamed.";
        if (use.IsNullTest)
            return null;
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
