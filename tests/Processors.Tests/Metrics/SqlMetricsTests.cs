using System.Text.Json;
using Pipeline.Contracts;
using Pipeline.Metrics;
using Pipeline.Oracle;
using Pipeline.Sinks.Queries;

namespace Pipeline.Processors.Tests.Metrics;

/// <summary>
/// Views.sql and Panels.sql repeat some formulas in SQL, for Grafana. Every column that is named like a metric must
/// have the value that <see cref="MetricValues"/> computes.
/// </summary>
public sealed class SqlMetricsTests
{
    const string Window = "'2000-01-01', now() + interval '10 years', 'window', 'UTC', p.project_id, '', 'person'";

    const string Projects = "(SELECT DISTINCT project_id FROM pipeline.members WHERE tenant = 'default') AS p";

    static readonly string[] Queries =
    [
        $"SELECT part AS user_id, * FROM {Projects}, pipeline.panel_work({Window}, '')",
        $"SELECT part AS user_id, * FROM {Projects}, pipeline.panel_time({Window})",
        $"SELECT part AS user_id, * FROM {Projects}, pipeline.panel_pace({Window})",
        $"SELECT part AS user_id, * FROM {Projects}, pipeline.panel_tasks({Window})",
        "SELECT * FROM pipeline.user_stats WHERE tenant = 'default'",
        "SELECT * FROM pipeline.project_stats WHERE tenant = 'default'",
        "SELECT * FROM pipeline.efficiency_metrics WHERE tenant = 'default' ORDER BY events DESC LIMIT 40",
    ];

    [Fact]
    public async Task A_column_that_is_named_like_a_metric_has_its_value()
    {
        await using var store = await MetricsStore.CreateAsync();
        await store.WriteAsync(Traces.Of(AgreementTests.Seed), i => i % 3, () => 100);
        foreach (var sql in Queries)
        {
            var rows = await store.Database.RowsAsync($"SELECT row_to_json(r)::text FROM ({sql}) AS r", r =>
                JsonElement.Parse(r.GetString(0))
            );
            Assert.NotEmpty(rows);
            foreach (var row in rows)
                await AssertRowAsync(store.Reader, row);
        }
    }

    static async Task AssertRowAsync(MetricsReader reader, JsonElement row)
    {
        var user = row.TryGetProperty("user_id", out var id) ? id.GetString() : null;
        var query = new MetricsQuery(Topics.DefaultTenant, user, row.GetProperty("project_id").GetString());
        var isBucket = row.TryGetProperty("bucket", out var bucket);
        if (isBucket && bucket.GetDateTimeOffset().UtcDateTime is var start)
            query = query with { Edges = [start, start.AddMinutes(15)] };
        var values = (await reader.ReadAsync(query, TestContext.Current.CancellationToken)).Values();
        foreach (var column in row.EnumerateObject())
        {
            // In efficiency_metrics, tasks_submitted is the stored sum of that name, as docs/reference/sql.md
            // explains.
            if (MetricCatalog.Find(column.Name) is not { } metric || (isBucket && column.Name == "tasks_submitted"))
                continue;
            var (expected, actual) = (metric.Of(values), column.Value.Deserialize<double?>());
            // SQL computes the percentiles of task times exactly, and the API from a histogram.
            var tolerance = metric is { Group: MetricGroup.TaskTime, Formula: MetricAttribute.R7 } ? 0.01 : 1e-9;
            Assert.True(
                expected == actual || Math.Abs((expected - actual) ?? double.NaN) <= tolerance * Math.Abs(actual ?? 0),
                $"{column.Name} should be {expected} in {row}"
            );
        }
    }
}
