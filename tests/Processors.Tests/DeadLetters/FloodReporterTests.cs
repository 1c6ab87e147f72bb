using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging.Abstractions;
using Npgsql;
using Pipeline.Processors.DeadLetters;
using Pipeline.Sinks.DeadLetters;
using Pipeline.Sinks.Postgres;
using Pipeline.Sinks.Postgres.Schema;
using Pipeline.Support;

namespace Pipeline.Processors.Tests.DeadLetters;

public sealed class FloodReporterTests
{
    static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(-1)]
    [InlineData(0)]
    [InlineData(1)]
    public async Task A_flood_lasts_one_window_however_wrong_the_clock_of_the_host_is(int hours)
    {
        await using var database = await TestDatabase.CreateAsync($"flood_{Environment.ProcessId}_{hours + 1}");
        await using var pool = NpgsqlDataSource.Create(
            new PostgresOptions { ConnectionString = database.Uri, ConnectTimeout = TimeSpan.FromSeconds(30) }.Build(
                "pipeline-under-test"
            )
        );
        await new Migrations(pool).ApplyAsync(Cancellation);
        var clock = new ManualClock(DateTimeOffset.UtcNow.AddHours(hours));
        var quota = new DeadLetterQuota(new DeadLetterQuotaOptions(), clock);
        await using var services = new ServiceCollection().AddMetrics().BuildServiceProvider();
        using var reporter = new FloodReporter(
            quota,
            new FloodWriter(pool),
            ActivatorUtilities.CreateInstance<ProcessorMetrics>(services, clock),
            clock,
            NullLogger<FloodReporter>.Instance
        );
        await reporter.StartAsync(Cancellation);
        await Until.TrueAsync("the first run is over", TimeSpan.FromSeconds(10), () => clock.PendingTimers == 1);
        quota.RecordBatch("t", 1000, 1000);
        clock.Advance(TimeSpan.FromSeconds(2));
        var floods = await Until.TrueAsync(
            "the flood is recorded",
            TimeSpan.FromSeconds(10),
            () => new FloodReader(pool).ReadAsync(Cancellation),
            f => f.Count == 1
        );
        Assert.InRange(floods[0].Remaining, TimeSpan.FromSeconds(40), TimeSpan.FromSeconds(58));
        await reporter.StopAsync(Cancellation);
    }
}
