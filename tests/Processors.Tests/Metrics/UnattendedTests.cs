using Pipeline.Oracle;
using Pipeline.Sinks.Queries;

namespace Pipeline.Processors.Tests.Metrics;

/// <summary>An event with <c>data.unattended</c> is counted, but takes no time.</summary>
public sealed class UnattendedTests
{
    static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task An_unattended_event_occupies_no_slot_bridges_no_gap_and_starts_no_session()
    {
        await using var store = await MetricsStore.CreateAsync();
        const string Save = """ "action":"save","tool":"t","success":true,"duration":200,"unattended":true """;
        await store.WriteAsync(
            [
                Event("u", "10:00:00", "user_interaction", """ "action":"click" """),
                Event("u", "10:01:00", "user_interaction", """ "action":"poll","duration":60000,"unattended":true """),
                Event("u", "10:02:00", "tool_efficiency", Save),
                Event("u", "10:03:00", "user_interaction", """ "action":"click" """),
                Event("u", "15:00:00", "user_interaction", """ "action":"heartbeat","unattended":true """),
            ],
            _ => 0,
            () => 2
        );

        var metrics = await ReadAsync(store, "u");
        Assert.Equal([20, 190, 1], new[] { metrics.ActiveTimeS, metrics.SessionTimeS, metrics.SaveSuccessRate });
        Assert.Equal(5, await store.Database.ValueAsync<long>("SELECT sum(events)::bigint FROM pipeline.activity"));
    }

    [Fact]
    public async Task Only_true_is_a_mark_and_no_value_makes_an_event_invalid()
    {
        await using var store = await MetricsStore.CreateAsync();
        string[] values = ["false", "null", "1", "\"true\"", "[true]", "{}", "true,\"unattended\":false"];
        await store.WriteAsync(
            [
                .. values.Select(
                    (value, i) =>
                        Event($"u{i}", "10:00:00", "user_interaction", $""" "action":"a","unattended":{value} """)
                ),
            ],
            _ => 0,
            () => 10
        );

        for (var i = 0; i < values.Length; i++)
            Assert.Equal(10, (await ReadAsync(store, $"u{i}")).ActiveTimeS);
    }

    static async Task<Pipeline.Metrics.MetricValues> ReadAsync(MetricsStore store, string user) =>
        (await store.Reader.ReadAsync(new MetricsQuery("default", user, null), Cancellation)).Values();

    static TraceEvent Event(string user, string time, string type, string fields) =>
        new(
            $$"""{"event_id":"{{Guid.NewGuid()}}","event_type":"{{type}}","timestamp":"2026-12-10T{{time}}Z","user_id":"{{user}}","project_id":"p","data":{ {{fields}} } }""",
            new DateTimeOffset(2026, 12, 11, 0, 0, 0, TimeSpan.Zero)
        );
}
