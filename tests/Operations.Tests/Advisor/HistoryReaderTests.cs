using Pipeline.Ingest.Status.Overview;
using Pipeline.Operations.Advisor.Snapshots;
using Pipeline.Support;
using static Pipeline.Helpers.Samples.Examples;

namespace Pipeline.Operations.Tests.Advisor;

/// <summary>The charts of the Status page, which are read from the snapshots.</summary>
public sealed class HistoryReaderTests
{
    static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task The_history_adds_up_the_processes_and_shows_when_an_outage_began()
    {
        await using var store = await Store.MigratedAsync();
        var now = await store.Database.ValueAsync<DateTime>("SELECT now()");
        var start = now.AddTicks(-(now.Ticks % TimeSpan.FromMinutes(15).Ticks)).AddMinutes(-30);
        var influx = Calm with { Consumer = ConsumerLoad.EventsInflux, Records = 0, Failures = 4, Lag = 548 };
        Task SaveAsync(Snapshot snapshot, double minute) =>
            store.Database.RowsAsync(
                $"""
                INSERT INTO control.snapshots VALUES ('{start.AddMinutes(minute):O}', '1', '{snapshot.Process}',
                    $json${System.Text.Json.JsonSerializer.Serialize(snapshot, Snapshot.Json)}$json$)
                """,
                _ => 0
            );
        // Two processors, at different seconds. One of them is replaced, and then both stop.
        await SaveAsync(Processor with { Tenants = new TenantLoad("\0 \\u0000 ü", 1, 1) }, 1.1);
        await SaveAsync(Processor with { Name = "b" }, 1.9);
        await SaveAsync(Processor with { Consumers = [Calm, influx] }, 2.1);
        await SaveAsync(Processor with { Name = "c", Seconds = 30 }, 2.4);
        await SaveAsync(IngestProcess with { Ingest = Accepting with { UnstoredEvents = 900 } }, 3.5);
        var reader = new HistoryReader(store.Pool, new());

        var hour = await reader.ReadAsync(1, Cancellation);
        var day = await reader.ReadAsync(24, Cancellation);

        Assert.Equal((60, 60, 900), (hour.Steps.Count, hour.StepS, day.StepS));
        Assert.Equal(
            [
                new(start.AddMinutes(1), 200, null, 20, null, 0, 0),
                new(start.AddMinutes(2), 300, 0, 20, 548, 0, 0),
                new(start.AddMinutes(3), 0, null, 900, null, 4, 0),
                new HistoryStep(start.AddMinutes(4), null, null, null, null, 0, 0),
            ],
            hour.Steps.SkipWhile(step => step.At <= start).Take(4)
        );
        Assert.Equal(
            new HistoryStep(start.AddMinutes(15), 166.67, 0, 900, 548, 4, 0),
            Assert.Single(day.Steps, step => step.PostgresPerS is not null)
        );
    }
}
