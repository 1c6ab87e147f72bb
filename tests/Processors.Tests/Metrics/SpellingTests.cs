using Pipeline.Contracts;
using Pipeline.Oracle;
using Pipeline.Sinks.Queries;

namespace Pipeline.Processors.Tests.Metrics;

/// <summary>
/// A user can be queried and erased by any spelling of their id, even if old rows hold an unnormalized one.
/// </summary>
public sealed class SpellingTests
{
    const string Composed = "Zoë Müller",
        Decomposed = "Zoe\u0308 Mu\u0308ller",
        NonBreaking = "Zoë\u00A0Müller";

    static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(Composed)]
    [InlineData(Decomposed)]
    [InlineData(NonBreaking)]
    public async Task An_erasure_covers_every_spelling_of_the_user_and_no_other_user(string spelling)
    {
        await using var store = await MetricsStore.CreateAsync();
        await store.WriteAsync(
            [.. ((string[])[Composed, Decomposed, NonBreaking, "Zoë", "Müller"]).Select(Click)],
            _ => 0,
            () => 10
        );
        // Simulate rows from a release that did not normalize ids.
        await store.Database.RowsAsync("UPDATE rev_1.events SET user_id = $1 WHERE \"offset\" = 1", _ => 0, Decomposed);
        await store.Database.RowsAsync(
            "INSERT INTO rev_1.members SELECT 'default', 'p', $1 ON CONFLICT DO NOTHING",
            _ => 0,
            Decomposed
        );
        await store.EraseAsync(spelling);
        Assert.Equal(
            ["Müller", "Zoë"],
            await store.Database.RowsAsync("SELECT DISTINCT user_id FROM pipeline.events ORDER BY 1", r =>
                r.GetString(0)
            )
        );
        Assert.Equal(
            ["Müller", "Zoë"],
            await store.Database.RowsAsync("SELECT DISTINCT user_id FROM pipeline.activity ORDER BY 1", r =>
                r.GetString(0)
            )
        );
        // A resent event is recognized as erased in any spelling.
        await store.WriteAsync([Click(NonBreaking)], _ => 1, () => 10);
        Assert.Equal(2, await store.Database.ValueAsync<long>("SELECT count(*) FROM pipeline.events"));
    }

    [Theory]
    [InlineData(Decomposed)]
    [InlineData(NonBreaking)]
    public async Task A_query_with_another_spelling_finds_the_rows_of_both(string spelling)
    {
        await using var store = await MetricsStore.CreateAsync();
        await store.WriteAsync([Click(Composed)], _ => 0, () => 10);
        await store.Database.RowsAsync(
            """
            INSERT INTO rev_1.activity (log_id, tenant, user_id, project_id, bucket, event_type, tool, annotation_type, events, succeeded, durations, duration_us, duration_outliers, first_at, last_at)
            VALUES (1, 'default', $1, 'p', '2024-01-01T00:00Z', 4, '', '', 5, 0, 0, 0, 0, '2024-01-01T00:00Z', '2024-01-01T00:00Z')
            """,
            _ => 0,
            spelling
        );
        foreach (var project in (string?[])[null, "p", " p\u00A0"])
            Assert.Equal(
                (project, 6),
                (
                    project,
                    (
                        await store.Reader.ReadAsync(
                            MetricsQuery.For(Topics.DefaultTenant, spelling, project),
                            Cancellation
                        )
                    )
                        .Values()
                        .Events
                )
            );
        Assert.Equal(
            1,
            (await store.Reader.ReadAsync(MetricsQuery.For(Topics.DefaultTenant, Composed, null), Cancellation))
                .Values()
                .Events
        );
        Assert.Equal(
            1,
            (await store.Reader.ReadAsync(MetricsQuery.For(Topics.DefaultTenant, spelling, null), Cancellation))
                .Values()
                .ActiveUsers
        );
    }

    static TraceEvent Click(string user) =>
        new(
            System.Text.Json.JsonSerializer.SerializeToUtf8Bytes(
                new
                {
                    event_id = Guid.NewGuid(),
                    event_type = "user_interaction",
                    timestamp = "2024-01-01T00:00:00Z",
                    user_id = user,
                    project_id = "p",
                    data = new { action = "click" },
                }
            ),
            new DateTimeOffset(2024, 1, 1, 0, 0, 1, TimeSpan.Zero)
        );
}
