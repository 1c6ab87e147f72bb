using System.Globalization;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging.Abstractions;
using Pipeline.Analysis;
using Pipeline.Analysis.Schedules;
using Pipeline.Analysis.Schedules.Running;
using Pipeline.Contracts;
using Pipeline.Features.People;
using Pipeline.Features.People.Team;
using Pipeline.Hosting.Health;
using Pipeline.Hosting.Resilience;
using Pipeline.Processors.AnalysisJobs;
using Pipeline.Processors.AnalysisJobs.Adapters;
using Pipeline.Sinks.Postgres;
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
        var now = await store.Pool.Command("SELECT clock_timestamp()").SingleAsync<DateTime>(Cancellation);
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
        var services = new ServiceCollection()
            .AddLogging()
            .AddSingleton(store.Pool)
            .AddSingleton(settings)
            .AddSingleton(SchemaReady.Completed);
        var clock = new ManualClock(new DateTimeOffset(now).AddDays(daysAhead));
        var requests = new ScheduledJobProducer(producer, kafka, clock);
        services
            .AddSingleton<TimeProvider>(clock)
            .AddSingleton<IScheduledJobProducer>(requests)
            .AddSingleton<WorkPoller>();
        services.AddKeyedSingleton(Dependencies.Postgres, Breaker.NeverOpen(Dependencies.Postgres));
        services.AddSingleton(Support.StoredBlocks.CreateReader(store.Pool));
        services.AddPersonMerges();
        services.AddSchedules(withInflux: false, runsAnalyses: false);
        services.AddSingleton(new EventBacklog(null!, requests, store.Pool, NullLogger<EventBacklog>.Instance));
        await using var provider = services.BuildServiceProvider();
        var list = provider.GetRequiredService<ScheduleList>();
        using var worker = ActivatorUtilities.CreateInstance<ScheduleWorker>(provider);

        await list.StartAsync(Cancellation);
        await Until.TrueAsync("the schedule is loaded", Within, () => list.ByKey.Count > 0);
        await worker.StartAsync(Cancellation);
        await Until.TrueAsync("a run is in the topic", Within, async () =>
            await store.CountAsync("control.scheduled_runs WHERE produced_at IS NOT NULL") > 0
        );
        await Task.WhenAll(list.StopAsync(Cancellation), worker.StopAsync(Cancellation));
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
