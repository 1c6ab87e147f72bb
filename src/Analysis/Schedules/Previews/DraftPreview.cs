using Pipeline.Analysis.Schedules.Judging;
using Pipeline.Analysis.Schedules.Running;
using Pipeline.Hosting.Http;
using Pipeline.Sinks.EventQueries;
using Pipeline.Sinks.Schedules;

namespace Pipeline.Analysis.Schedules.Previews;

/// <param name="State">The state after a first run now.</param>
/// <param name="IsComplete">False if some jobs didn't run, because there are too many or they are too slow.</param>
/// <param name="From">The start of the window.</param>
/// <param name="Charts">The newest values of up to 10 groups, those with an anomaly first.</param>
/// <param name="Firings">How many of the charts' times are unusual in any group, or how many silences would have fired.</param>
/// <param name="Silences">The newest 10 of those silences.</param>
sealed record DraftOutcome(
    ScheduleState State,
    string Reason,
    AlertFinding? Finding,
    bool IsComplete,
    DateTime From,
    IReadOnlyList<ScheduleGroupChart> Charts,
    int Firings,
    IReadOnlyList<Silence> Silences
);

/// <summary>Shows what a schedule that isn't saved would report now, and when it would have fired.</summary>
sealed class DraftPreview(PreviewRunner runner, SilenceJudge silence, TimeProvider clock)
{
    /// <summary>The name under which a definition is read.</summary>
    public const string Name = "preview";

    const int ListedMax = 10;

    /// <param name="definition">Ingest has validated it.</param>
    public async Task<IResult> RunAsync(string tenant, JsonElement definition, CancellationToken cancellationToken)
    {
        Schedule schedule;
        try
        {
            schedule = StoredSchedule.Read(tenant, Name, definition);
        }
        catch (Exception e) when (e is ScheduleException or InvalidOperationException)
        {
            return new Problem(400, "invalid_schedule", "The schedule is invalid. Send it to Ingest for the cause.");
        }
        var now = clock.GetUtcNow().UtcDateTime;
        var due = now.AddTicks(-(now.Ticks % TimeSpan.TicksPerMinute));
        var (verdict, jobs, total) = await runner.RunAsync(
            schedule,
            (due, now),
            watch: null,
            projectId: null,
            EventQuery.GroupsDefault,
            cancellationToken
        );
        var isSilence = schedule.Input.SilentFor is not null;
        var charted = verdict.Groups.Where(group => group.Chart is not null && !isSilence).ToList();
        var firings = charted.SelectMany(group => group.Chart!.Anomalies).Distinct().Count();
        List<Silence> silences = [];
        if (isSilence && verdict.State != ScheduleState.Failing)
            await foreach (var found in silence.ReadSilencesAsync(schedule, due, now, cancellationToken))
                if (++firings <= ListedMax)
                    silences.Add(found);
        return Results.Json(
            new DraftOutcome(
                verdict.State,
                verdict.Reason,
                verdict.Finding,
                jobs.Count == total,
                isSilence ? new SenderWatch(due).GetStart(schedule, due) : schedule.GetWindow(due).From,
                ScheduleGroupChart.Of(charted.OrderBy(group => (-(int)group.State, group.Chart!.Anomalies is []))),
                firings,
                silences
            ),
            ApiJson.Options
        );
    }
}
