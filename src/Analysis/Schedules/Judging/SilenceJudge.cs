using System.Runtime.CompilerServices;
using Pipeline.Analysis.EventInputs;
using Pipeline.Analysis.Schedules.Running;
using Pipeline.Sinks.EventQueries;
using Pipeline.Sinks.Schedules;

namespace Pipeline.Analysis.Schedules.Judging;

/// <summary>A time without events of a group, during which its alert would have fired.</summary>
/// <param name="From">The time of the last event before it.</param>
/// <param name="To">The time of the next event. Null if the group is still silent.</param>
sealed record Silence(Subject Subject, DateTime From, DateTime? To);

/// <summary>Judges a schedule with <c>silent_for</c> by the time of each group's newest event.</summary>
sealed class SilenceJudge(EventQueryReader reader, FieldCheck fields, RunJudge runs)
{
    /// <summary>This many silent groups, and as many others, get a state of their own. The rest are counted.</summary>
    public const int GroupsMax = 1000;

    const int ReadGroupsMax = 100_000;

    /// <summary>Each run reads this much again, because events can arrive late.</summary>
    static readonly TimeSpan LateMax = TimeSpan.FromDays(7);

    /// <param name="now">Events up to this time count. It isn't before <paramref name="due"/>.</param>
    /// <param name="previous">The groups of the previous run.</param>
    /// <param name="previousDue">The due time of that run, or null if it may lack groups.</param>
    public async Task<Verdict> JudgeAsync(
        Schedule schedule,
        DateTime due,
        DateTime now,
        SenderWatch watch,
        IReadOnlyList<GroupState> previous,
        DateTime? previousDue,
        CancellationToken cancellationToken
    )
    {
        if (await fields.FindArrayAsync(schedule, due, previousDue, cancellationToken) is { } fault)
            return Verdict.Failure(fault);
        var known = previous.ToDictionary(group => group.Subject);
        // The groups that were only counted are known from their events alone.
        var hasRest = schedule.Input.Each != ScheduleFanOut.None && known.Remove(Subject.Whole);
        var start = watch.GetStart(schedule, due);
        var from = new[] { start, hasRest ? null : previousDue - schedule.Input.SilentFor - LateMax }.Max()!.Value;
        var query = CreateQuery(schedule, from, now);
        var read = await reader.ReadLastTimesAsync(query, ReadGroupsMax + 1, cancellationToken);
        if (read.Count > ReadGroupsMax)
            return Verdict.Failure(
                $"There are more than {ReadGroupsMax} groups. Select fewer with filter or project_id."
            );

        var senders = read.Where(row => !row.Keys.Contains(null))
            .Select(row => new Sender(GetSubject(schedule, query, row.Keys), row.OccurredAt))
            .Concat(
                from old in known.Values
                where old.LastEventAt is not null
                select new Sender(old.Subject, old.LastEventAt!.Value)
            )
            .GroupBy(sender => sender.Subject, (_, same) => same.MaxBy(sender => sender.Last)!)
            .ToLookup(watch.IsDismissed);
        var verdict =
            senders.Contains(false) ? Judge(schedule, due, senders[false], known)
            : senders.Count > 0 || watch.DismissedBefore is not null
                ? new([new(Subject.Whole, ScheduleState.NoData, "All senders have been dismissed.")])
            // This finds out whether a field is the cause.
            : await runs.JudgeAsync(schedule, due, null, [], AsyncEnumerable.Empty<JobOutcome>(), cancellationToken);
        // This drops the digests of senders that have returned or were erased.
        return verdict with { Dismissed = from == start ? [.. senders[true].Select(sender => sender.Digest)] : null };
    }

    static Verdict Judge(
        Schedule schedule,
        DateTime due,
        IEnumerable<Sender> all,
        Dictionary<Subject, GroupState> known
    )
    {
        // A newly silent group must not displace an alert, which would look resolved.
        var senders = all.OrderBy(sender => known.GetValueOrDefault(sender.Subject)?.AlertSince ?? DateTime.MaxValue)
            .ThenBy(sender => sender.Last)
            .ToLookup(sender => IsSilent(schedule, sender.Last, due));
        List<GroupState> groups =
        [
            .. from sender in senders[true].Take(GroupsMax).Concat(senders[false].Take(GroupsMax))
            select Judge(schedule, due, sender.Subject, sender.Last, known.GetValueOrDefault(sender.Subject)?.Chart),
        ];
        var rest = senders[true].Skip(GroupsMax).ToList();
        if (rest.Count > 0)
        {
            var summary = $"Silent groups that aren't listed: {rest.Count}";
            groups.Add(
                new(Subject.Whole, ScheduleState.Firing, $"{summary}.")
                {
                    Alert = summary,
                    Finding = new(
                        $"{summary}.",
                        Subject.Whole,
                        FindingKind.Unlisted,
                        At: null,
                        rest.Count,
                        Limit: null
                    ),
                    LastEventAt = rest.Max(sender => sender.Last),
                }
            );
        }
        return new(groups) { Unlisted = (rest.Count, senders[false].Skip(GroupsMax).Count()) };
    }

    /// <summary>Returns the silences for which a run up to this one would have fired, newest first.</summary>
    public async IAsyncEnumerable<Silence> ReadSilencesAsync(
        Schedule schedule,
        DateTime due,
        DateTime now,
        [EnumeratorCancellation] CancellationToken cancellationToken
    )
    {
        var limit = schedule.Input.SilentFor!.Value;
        var query = CreateQuery(schedule, new SenderWatch(due).GetStart(schedule, due), now);
        foreach (var (keys, from, to) in await reader.ReadPausesAsync(query, limit, cancellationToken))
            if (
                !keys.Contains(null)
                && (to is null ? IsSilent(schedule, from, due) : schedule.Due.GetNextOccurrence(from + limit) < to)
            )
                yield return new(GetSubject(schedule, query, keys), from, to);
    }

    static bool IsSilent(Schedule schedule, DateTime last, DateTime due) => due - last > schedule.Input.SilentFor;

    static EventQuery CreateQuery(Schedule schedule, DateTime from, DateTime to)
    {
        var query = EventQueryRequest.CreateQuery(schedule.Tenant, schedule.Input.Event!);
        return query with { GroupBy = schedule.Input.EachKeys, Scope = query.Scope with { Edges = [from, to] } };
    }

    static Subject GetSubject(Schedule schedule, EventQuery query, string?[] keys) =>
        EventQuerySubjects.CreateRun(schedule, default, query, keys).Subject;

    /// <param name="chart">The group's chart of the previous run, which gets one more point.</param>
    static GroupState Judge(Schedule schedule, DateTime due, Subject subject, DateTime last, ScheduleChart? chart)
    {
        var (minutes, limit) = ((due - last).TotalMinutes, schedule.Input.SilentFor!.Value.TotalMinutes);
        var summary = string.Create(
            CultureInfo.InvariantCulture,
            $"The newest {schedule.Input.Event!.NameOrType}{subject.Describe()} occurred at {last:yyyy-MM-dd HH:mm} UTC, over {limit} minutes before the run"
        );
        var state = IsSilent(schedule, last, due)
            ? new GroupState(subject, ScheduleState.Firing, $"{summary}.")
            {
                Alert = summary,
                Finding = new($"{summary}.", subject, FindingKind.Silence, last, Value: null, limit),
            }
            : new GroupState(subject, ScheduleState.Ok, "Events are arriving.");
        var points = (chart?.Times.Zip(chart.Values) ?? [])
            .Where(point => point.First < due)
            .Append((First: due, Second: Math.Max(0, Math.Ceiling(10 * minutes) / 10)))
            .TakeLast(ScheduleChart.PointsMax)
            .ToList();
        return state with
        {
            LastEventAt = last,
            Chart = new(
                points.ConvertAll(point => point.First),
                points.ConvertAll(point => point.Second),
                [.. points.Where(point => point.Second > limit).Select(point => point.First)],
                Low: null,
                limit
            ),
        };
    }
}
