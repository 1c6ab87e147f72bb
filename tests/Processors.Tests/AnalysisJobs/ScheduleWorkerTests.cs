using System.Globalization;
using Microsoft.Extensions.Logging.Abstractions;
using Pipeline.Analysis;
using Pipeline.Analysis.Schedules;
using Pipeline.Contracts;
using Pipeline.Hosting;
using Pipeline.Hosting.Health;
using Pipeline.Processors.AnalysisJobs;
using Pipeline.Processors.AnalysisJobs.Adapters;
using Pipeline.Sinks.Postgres.Schema;
using Pipeline.Support;

namespace Pipeline.Processors.Tests.AnalysisJobs;

/// <summary>PostgreSQL's clock decides what is due, because the processes' clocks may differ.</summary>
public sealed class ScheduleWorkerTests
{
    static readonly TimeSpan Within = TimeSpan.FromSeconds(30);

    static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    /// <summary>
    /// A clock that is ahead would take the ids of runs whose data doesn't exist yet. One that is behind would repeat
    /// old runs and miss the current one.
    /// </summary>
    [Theory]
    [InlineData(3)]
    [InlineData(-3)]
    public async Task A_process_whose_clock_is_days_off_submits_what_is_due_by_PostgreSQLs_time_and_nothing_else(
        int daysAhead
    )
    {
        await using var store = await Store.MigratedAsync();
        await using var topic = await TestTopic.CreateAsync($"schedules-{Guid.NewGuid():N}", 1);
        var now = await new ScheduledRuns(store.Pool).GetDatabaseTimeAsync(Cancellation);
        // Due daily, an hour ago. By the wrong clock, that is the same hour of another day.
        var due = new DateTime(now.Ticks - (now.Ticks % TimeSpan.TicksPerMinute), DateTimeKind.Utc).AddHours(-1);
        var settings = new AnalysisSettings { SchedulesFile = Path.GetTempFileName() };
        await File.WriteAllTextAsync(
            settings.SchedulesFile,
            $$"""- { name: daily, algorithm: sum, cron: "{{due.Minute}} {{due.Hour}} * * *", input: { metric: items, window: 7d, project_id: p } }""",
            Cancellation
        );
        var kafka = new KafkaOptions
        {
            BootstrapServers = TestServers.Kafka,
            // The tenant has no event topic, so the run has nothing to wait for.
            EventTopics =
            [
                new TopicOptions
                {
                    Name = "others",
                    Tenant = "other",
                    TrustHeaders = false,
                },
            ],
            RequestTopics = [new TopicOptions { Name = topic.Name }],
        };
        using var producer = new TopicProducer(
            kafka,
            Breaker.NeverOpen(Dependencies.Kafka),
            NullLogger<TopicProducer>.Instance
        );
        var clock = new ManualClock(new DateTimeOffset(now).AddDays(daysAhead));
        var requests = new ScheduledJobSubmitter(
            new ScheduledRuns(store.Pool),
            new ScheduledJobProducer(producer, kafka, clock),
            Breaker.NeverOpen(Dependencies.Postgres)
        );
        using var analyses = new ScheduleWorker(
            new ScheduleList(settings, runsAnalyses: false, NullLogger<ScheduleList>.Instance),
            new EventBacklog(null!, new ScheduledJobProducer(producer, kafka, clock), store.Pool),
            requests,
            settings,
            SchemaReady.Completed,
            clock,
            NullLogger<ScheduleWorker>.Instance
        );

        await analyses.StartAsync(Cancellation);
        await Until.TrueAsync("a run is in the topic", Within, async () =>
            await store.CountAsync("control.scheduled_runs WHERE produced_at IS NOT NULL") > 0
        );
        await analyses.StopAsync(Cancellation);
        File.Delete(settings.SchedulesFile);

        var (dueAt, id, state) = Assert.Single(
            await store.Database.RowsAsync(
                "SELECT due_at, request_id, state FROM control.scheduled_runs JOIN control.tasks USING (tenant, request_id)",
                r => (r.GetDateTime(0), r.GetString(1), r.GetInt16(2))
            )
        );
        Assert.Equal((due, 1), (dueAt, state));
        Assert.StartsWith(
            string.Create(CultureInfo.InvariantCulture, $"{Topics.ScheduledRequests}daily/{due:yyyyMMdd'T'HHmm'Z'}/"),
            id,
            StringComparison.Ordinal
        );
    }
}
