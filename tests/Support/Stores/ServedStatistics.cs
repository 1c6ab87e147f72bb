using System.Text.Json;
using Npgsql;
using Pipeline.Contracts;
using Pipeline.Features.People.Names;
using Pipeline.Features.Progress.AnnotationTasks;
using Pipeline.Features.Statistics.Insights;
using Pipeline.Features.Statistics.PayableHours;
using Pipeline.Features.Statistics.Quality;
using Pipeline.Features.Statistics.Reports;
using Pipeline.Features.Statistics.Workloads;
using Pipeline.Operations.DeadLetters;
using Pipeline.Sinks.DeadLetters;
using Pipeline.Sinks.Queries;

namespace Pipeline.Support;

/// <summary>What the readers behind the statistics API return for July and August 2026, one line per result.</summary>
public static class ServedStatistics
{
    const string Tenant = Topics.DefaultTenant;

    static readonly DateTime[] Weeks =
    [
        .. Enumerable.Range(0, 10).Select(w => new DateTime(2026, 6, 29, 0, 0, 0, DateTimeKind.Utc).AddDays(7 * w)),
    ];

    static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public static async Task<List<string>> ReadAsync(NpgsqlDataSource database, string[] projects, string[] users)
    {
        var lines = new List<string>();
        void Add(string what, object? result) => lines.Add($"{what}: {JsonSerializer.Serialize(result)}");
        var (metrics, quality, tasks) = (
            new MetricsReader(database),
            new QualityReader(database),
            new AnnotationTaskReader(database)
        );
        foreach (var project in (string?[])[null, .. projects])
        {
            var query = new MetricsQuery(Tenant, null, project) { Edges = Weeks };
            foreach (var split in (MetricsSplit[])[MetricsSplit.User, MetricsSplit.Tool, MetricsSplit.AnnotationType])
            {
                var metricsResult = await metrics.ReadAsync(query with { Split = split }, Cancellation);
                foreach (var part in metricsResult.Parts.Order())
                    for (var week = 0; week < Weeks.Length - 1; week++)
                        Add($"metrics of {project}, {split} {part}, week {week}", metricsResult.ValuesAt(part, week));
            }
            foreach (var (week, sums) in (await quality.ReadAsync(query, Cancellation)).Index())
                Add($"quality of {project}, week {week}", new QualityMetrics(sums, (project is not null, false)));
            Add($"unknown words of {project}", await quality.ReadWordsAsync(query, Cancellation));
        }
        foreach (var project in projects)
        {
            var query = new MetricsQuery(Tenant, null, project) { Edges = Weeks };
            var throughput = await new ThroughputReader(database).ReadAsync(query, Cancellation);
            Add($"throughput of {project}", throughput.Select(bucket => new { bucket, bucket.Waits }));
            foreach (
                var task in await tasks.ReadAsync(
                    Tenant,
                    project,
                    new TaskFilter(null, null, null),
                    null,
                    1000,
                    Cancellation
                )
            )
                Add($"task {task.TaskId}", await tasks.ReadAsync(Tenant, project, task.TaskId, Cancellation));
        }
        foreach (var user in users)
        {
            var query = new MetricsQuery(Tenant, user, null) { Edges = Weeks };
            Add($"counts of {user}", await new RawCountsReader(database).ReadAsync(query, Cancellation));
            Add($"pay of {user}", await new PayableTimeReader(database).ReadAsync(query, Cancellation));
            Add(
                $"rhythm of {user}",
                await new WorkPatternReader(database).ReadAsync(query, TimeZoneInfo.Utc, Cancellation)
            );
            var times = await tasks.ReadActiveTimesAsync(query with { ProjectId = projects[0] }, Cancellation);
            Add($"task times of {user}", times.Select(t => t.ToString()));
        }
        foreach (var kind in Enum.GetValues<NamedKind>())
            Add(
                $"{kind} list",
                await new DirectoryReader(database).ReadAsync(Tenant, kind, null, null, null, 100, Cancellation)
            );
        var (deadLetters, _) = await new DeadLetterReader(database).ListAsync(
            new DeadLetterFilter(State: DeadLetterState.All),
            500,
            null,
            Cancellation
        );
        foreach (var d in deadLetters.OrderBy(d => (d.Partition, d.Offset)))
            Add(
                $"dead letter {d.Partition}/{d.Offset}",
                new
                {
                    d.Reason,
                    d.ValueText,
                    d.LoggedAt,
                    d.FailedFirst,
                    d.FailedLast,
                    d.Attempts,
                    d.ClosedAt,
                }
            );
        return lines;
    }
}
