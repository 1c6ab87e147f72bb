using System.Text.Json.Nodes;
using Pipeline.Contracts;
using Pipeline.Features.Progress.AnnotationTasks;
using Pipeline.Metrics;
using Pipeline.Oracle;
using Pipeline.Sinks.Queries;

namespace Pipeline.Processors.Tests.Metrics;

/// <summary>Hand-made histories of one task with submission ids, deletions and imported labels.</summary>
public sealed class SubmissionTests
{
    static readonly DateTimeOffset Morning = new(2026, 12, 10, 8, 0, 0, TimeSpan.Zero);

    static readonly MetricsQuery Day = new(Topics.DefaultTenant, null, "p")
    {
        Edges = [Morning.UtcDateTime, Morning.UtcDateTime.AddHours(12)],
    };

    static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Three_annotators_get_their_own_verdicts_and_the_project_counts_the_task_once()
    {
        await using var store = await StoreAsync(
            Step(0, "lea", "create"),
            Step(10, "ada", "submit", "a"),
            Step(20, "bo", "submit", "b"),
            Step(30, "cy", "submit", "c"),
            Step(35, "di", "skip", "d"),
            Step(40, "lea", "mark_invalid", "a"),
            Step(50, "lea", "mark_valid", "b")
        );
        Assert.Equal((1, 1, 0, 1), await WorkAsync(store, "ada"));
        Assert.Equal((1, 1, 1, 0), await WorkAsync(store, "bo"));
        Assert.Equal((1, 1, 0, 0), await WorkAsync(store, "cy"));
        var day = await ThroughputAsync(store);
        Assert.Equal((1, 3, new TasksLeft(0, 0, 0, 0, 1, 0)), (day.Items, day.Submitted, day.Left));
        var task = await TaskAsync(store);
        Assert.Equal(["a", "b", "c"], task!.Submissions.Select(s => s.SubmissionId));
        Assert.Equal(["lea"], task.People.Where(p => p.ReviewedS > 0).Select(p => p.UserId));

        await WriteAsync(store, Step(60, "ada", "resubmit", "a"), Step(70, "lea", "mark_valid", "a"));
        Assert.Equal((1, 0, 1, 1), await WorkAsync(store, "ada"));
        Assert.Equal(TaskPhase.Submitted, (await TaskAsync(store))!.Current.State);
        await WriteAsync(store, Step(80, "lea", "mark_valid", "c"));
        Assert.Equal(TaskPhase.Accepted, (await TaskAsync(store))!.Current.State);
    }

    /// <summary>Without ids, the second submission is a new version of the first, and each acceptance counts.</summary>
    [Theory]
    [InlineData("a", "b", 1)]
    [InlineData(null, null, 2)]
    public async Task A_task_whose_annotators_are_reviewed_one_by_one_is_accepted_once(
        string? first,
        string? second,
        long accepted
    )
    {
        await using var store = await StoreAsync(
            Step(10, "ada", "submit", first),
            Step(20, "lea", "mark_valid", first),
            Step(30, "bo", "submit", second),
            Step(40, "lea", "mark_valid", second)
        );
        var day = await ThroughputAsync(store);
        Assert.Equal((1, accepted, 2, 1), (day.Items, day.Accepted, day.Verdicts, day.Left.Accepted));
        Assert.Equal(
            accepted,
            await store.Database.ValueAsync<long>(
                "SELECT accepted FROM pipeline.panel_throughput('2026-12-10T08:00Z', '2026-12-10T20:00Z', 'window', 'UTC', 'p', '')"
            )
        );
    }

    [Fact]
    public async Task Returning_one_submission_does_not_end_the_review_of_another()
    {
        await using var store = await StoreAsync(
            Step(10, "ada", "submit", "a"),
            Step(20, "bo", "submit", "b"),
            Step(30, "lea", "mark_invalid", "a"),
            Step(40, "max", "start"),
            Step(41, "max", "mark_valid", "b")
        );
        var max = Assert.Single((await TaskAsync(store))!.People, p => p.UserId == "max");
        Assert.Equal((0, 70), (max.AnnotatedS, max.ReviewedS));
    }

    [Theory]
    [InlineData("submit", "complete")]
    [InlineData("complete", "submit")]
    public async Task A_reopened_task_can_be_submitted_again_with_the_same_id(string first, string second)
    {
        await using var store = await StoreAsync(
            Step(10, "ada", first, "a"),
            Step(20, "lea", "reopen"),
            Step(30, "ada", second, "a")
        );
        var day = await ThroughputAsync(store);
        Assert.Equal((1, 2, new TasksLeft(null, 0, 1, 0, 0, 0)), (day.Items, day.Submitted, day.Left));
    }

    [Fact]
    public async Task A_submission_without_an_id_is_judged_and_resubmitted_with_one()
    {
        await using var store = await StoreAsync(
            Step(10, "ada", "submit"),
            Step(20, "lea", "mark_invalid", "a"),
            Step(30, "ada", "resubmit", "a"),
            Step(40, "lea", "mark_valid", "a")
        );
        Assert.Equal((1, 1, 1, 1), await WorkAsync(store, "ada"));
        Assert.Equal(TaskPhase.Accepted, (await TaskAsync(store))!.Current.State);
    }

    [Fact]
    public async Task A_reused_id_starts_a_new_task_and_the_work_on_the_old_one_still_counts()
    {
        await using var store = await StoreAsync(
            Step(0, "lea", "create", reset: true),
            Step(10, "ada", "submit", "a"),
            Step(20, "lea", "create", reset: true),
            Step(30, "bo", "submit", "b"),
            Step(40, "lea", "mark_valid")
        );
        Assert.Equal((1, 1, 0, 0), await WorkAsync(store, "ada"));
        var task = await TaskAsync(store);
        Assert.Equal(("bo", 10, 1), (task!.Current.SubmittedBy, task.Current.AnnotatedS, task.Submissions.Count));
        var day = await ThroughputAsync(store);
        Assert.Equal((2, new TasksLeft(0, 0, 0, 1, 0, 0)), (day.Items, day.Left));

        await WriteAsync(store, Step(50, "lea", "delete"));
        await store.EraseAsync("lea");
        await store.FollowAsync();
        Assert.Null(await TaskAsync(store));
        Assert.Equal(0, await store.Database.ValueAsync<long>("SELECT count(*) FROM pipeline.annotation_tasks"));
        Assert.Equal(new TasksLeft(0, 0, 0, 0, 0, 0), (await ThroughputAsync(store)).Left);
        Assert.Equal(2, (await store.Reader.ReadAsync(Day, Cancellation)).Values().TasksTimed);
    }

    /// <summary>An erasure deletes the task times of whole UTC days, so it must recompute whole days.</summary>
    [Theory]
    [InlineData(-15)]
    [InlineData(-8)]
    [InlineData(1)]
    [InlineData(12)]
    public async Task Erasing_an_hour_keeps_the_task_time_of_the_rest_of_the_day(int hour)
    {
        await using var store = await StoreAsync(Step(300, "ada", "start"), Step(301, "ada", "submit"));
        var from = Morning.UtcDateTime.AddHours(hour);
        await store.EraseAsync("ada", from, from.AddHours(1));
        await store.FollowAsync();
        var task = await TaskAsync(store);
        Assert.Equal((70, 70), (task!.Current.AnnotatedS, Assert.Single(task.People).AnnotatedS));
    }

    /// <summary>The task starts at 23:59. An event without a task extends its time past midnight.</summary>
    [Theory]
    [InlineData(0, 10)]
    [InlineData(12, 70)]
    public async Task Erasing_an_hour_recomputes_a_task_that_began_on_the_day_before(int hour, int seconds)
    {
        var midnight = Morning.AddHours(-8);
        var withoutTask = JsonNode.Parse(Step(-480, "ada", "create").Bytes)!;
        withoutTask["event_type"] = "annotation";
        withoutTask["data"] = JsonNode.Parse(
            """{"type":"create","annotationType":"box","duration":0,"success":true}"""
        );
        await using var store = await StoreAsync(
            Step(-481, "ada", "start"),
            new TraceEvent(withoutTask.ToJsonString(), midnight)
        );
        Assert.Equal(70, (await TaskAsync(store))!.Current.AnnotatedS);
        await store.EraseAsync("ada", midnight.UtcDateTime.AddHours(hour), midnight.UtcDateTime.AddHours(hour + 1));
        await store.FollowAsync();
        var task = await TaskAsync(store);
        Assert.Equal((seconds, seconds), (task!.Current.AnnotatedS, Assert.Single(task.People).AnnotatedS));
    }

    /// <summary>The delete is dated and received at minute 30, and the new task is dated at minute 20.</summary>
    [Theory]
    [InlineData(31, true, 1)]
    [InlineData(29, true, 0)]
    [InlineData(31, false, 0)]
    public async Task A_delete_spares_only_a_successor_that_was_received_after_it(
        int received,
        bool hasPredecessor,
        long toDo
    )
    {
        await using var store = await StoreAsync(
            Step(30, "tool:nobody", "delete"),
            Step(20, "tool:nobody", "create", reset: true) with
            {
                ReceivedAt = Morning.AddMinutes(received),
            }
        );
        if (hasPredecessor)
            await WriteAsync(store, Step(0, "tool:nobody", "create"));
        Assert.Equal(new TasksLeft(toDo, 0, 0, 0, 0, 0), (await ThroughputAsync(store)).Left);
    }

    [Fact]
    public async Task Prefilling_and_reopening_change_the_state_but_are_not_work()
    {
        await using var store = await StoreAsync(Step(0, "lea", "create", reset: true), Step(0, "lea", "prefill"));
        var day = await ThroughputAsync(store);
        Assert.Equal((0, 0, new TasksLeft(0, 0, 1, 0, 0, 0)), (day.Items, day.Submitted, day.Left));
        await WriteAsync(store, Step(10, "ada", "reopen"), Step(10, "bo", "submit", "b"));
        Assert.Equal(TaskPhase.ToDo, (await TaskAsync(store))!.Current.State);
        await WriteAsync(store, Step(20, "cy", "submit", "c"));
        day = await ThroughputAsync(store);
        Assert.Equal((1, 2, new TasksLeft(0, 0, 1, 0, 0, 0)), (day.Items, day.Submitted, day.Left));
        Assert.Equal(20, (await store.Reader.ReadAsync(Day, Cancellation)).Values().ActiveTimeS);
    }

    [Theory]
    [InlineData("\"submissionId\":31", "31")]
    [InlineData("\"submissionId\":\"a\",\"submissionId\":\"b\"", "b")]
    [InlineData("\"submissionId\":1.5,\"reset\":[]", null)]
    [InlineData("\"submissionId\":\"a\\u0001\",\"reset\":1,\"reset\":2", null)]
    [InlineData("\"submissionId\":{}", null)]
    public async Task An_event_is_stored_whatever_its_submission_id_is(string fields, string? id)
    {
        var json = System.Text.Encoding.UTF8.GetString(Step(0, "ada", "submit").Bytes);
        await using var store = await StoreAsync(
            new TraceEvent(json.Replace("\"taskId\"", $"{fields},\"taskId\"", StringComparison.Ordinal), Morning)
        );
        Assert.Equal(id, Assert.Single((await TaskAsync(store))!.Submissions).SubmissionId);
    }

    static TraceEvent Step(int minute, string user, string type, string? submissionId = null, bool reset = false)
    {
        var data = new JsonObject { ["type"] = type, ["taskId"] = "t" };
        if (submissionId is not null)
            data["submissionId"] = submissionId;
        if (reset)
            data["reset"] = true;
        var json = new JsonObject
        {
            ["event_id"] = Guid.NewGuid(),
            ["event_type"] = "task_status",
            ["timestamp"] = Morning.AddMinutes(minute),
            ["user_id"] = user,
            ["project_id"] = "p",
            ["data"] = data,
        };
        return new TraceEvent(json.ToJsonString(), Morning.AddMinutes(minute));
    }

    static async Task<MetricsStore> StoreAsync(params TraceEvent[] events)
    {
        var store = await MetricsStore.CreateAsync();
        await WriteAsync(store, events);
        return store;
    }

    /// <summary>Writes the latest event first, because the order of arrival must not matter.</summary>
    static Task WriteAsync(MetricsStore store, params TraceEvent[] events) =>
        store.WriteAsync([.. events.Reverse()], _ => 0, () => 2);

    static async Task<(long Items, double FirstPassRate, long Accepted, long Returned)> WorkAsync(
        MetricsStore store,
        string user
    )
    {
        var query = new MetricsQuery(Topics.DefaultTenant, user, "p");
        var values = (await store.Reader.ReadAsync(query, Cancellation)).Values();
        return (values.Items, values.FirstPassRate ?? double.NaN, values.TasksAccepted, values.TasksReturned);
    }

    static async Task<ThroughputBucket> ThroughputAsync(MetricsStore store) =>
        Assert.Single(await new ThroughputReader(store.Pool).ReadAsync(Day, Cancellation));

    static Task<TaskDetailRows?> TaskAsync(MetricsStore store) =>
        new AnnotationTaskReader(store.Pool).ReadAsync(Topics.DefaultTenant, "p", "t", Cancellation);
}
