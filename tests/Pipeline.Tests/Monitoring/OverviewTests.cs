using System.Net;
using Pipeline.Hosting.Http;
using Pipeline.Pipeline.Tests.Commands;
using Pipeline.Support;
using Pipeline.Support.Oracle;

namespace Pipeline.Pipeline.Tests.Monitoring;

/// <summary><c>ops/overview</c> and <c>pipeline doctor</c> name one cause while a server is down.</summary>
[Slow]
public sealed class OverviewTests
{
    static readonly (string, string) Operations = ("Pipeline__Ingest__Operations", "true");

    static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task An_InfluxDB_outage_is_one_problem_with_the_number_of_waiting_events()
    {
        await using var influx = await OwnInflux.StartAsync();
        await using var pipeline = await PipelineUnderTest.CreateAsync(2, influx: await influx.NewStoreAsync());
        var processor = await pipeline.StartProcessorsAsync();
        var ingest = await pipeline.StartIngestAsync(Operations);
        await OverviewAsync(ingest, o =>
            o is { Problems: [], AreAllChecked: true } && o.Consumers.All(c => c.State == "running")
        );

        await influx.KillAsync();
        await PublishAsync(pipeline, 548);
        await pipeline.Topic.PublishAsync([new TopicRecord(null, "not an event"u8.ToArray())]);
        var overview = await OverviewAsync(ingest, o =>
            o is { State: "stored", Problems: [var outage, { Cause: "dead_letters" }] }
            && outage is { Cause: "server_down", Subject: "influxdb", IsCritical: true }
            && outage.Findings.Any(f => f.Finding.Contains("is retrying", StringComparison.Ordinal))
            && o.Consumers.Any(c => c is { Consumer: "events-influx", Lag: 549 })
        );

        Assert.Equal(
            "events-postgres 1",
            string.Join(',', overview.DeadLetters!.Select(d => $"{d.Consumer} {d.Count}"))
        );
        var (_, output) = await CommandLineTests.RunAsync(ingest.Url, "doctor", "--processors-url", $"{processor.Url}");
        Assert.Collection(
            output.Trim().Split('\n')[1..],
            line => Assert.Matches("^(?=.*ingest)(?=.*processors)[^\t]*\tinfluxdb is unavailable", line),
            line => Assert.EndsWith($"{ingest.Url}console/dead-letters", line, StringComparison.Ordinal)
        );
        var history = await GetAsync<PipelineHistory>(ingest, "overview/history?hours=24");
        Assert.Equal(1, history.Steps.Sum(step => step.DeadLetters));
        using var tooLong = await PipelineUnderTest.Http.GetAsync(
            new Uri(ingest.Url, "api/v1/ops/overview/history?hours=25"),
            Cancellation
        );
        Assert.Equal(HttpStatusCode.BadRequest, tooLong.StatusCode);
    }

    [Fact]
    [Release]
    public async Task The_waiting_events_are_estimated_while_PostgreSQL_is_down()
    {
        await using var pipeline = await PipelineUnderTest.CreateAsync(1);
        var (postgres, uri) = TcpProxy.InFrontOf(pipeline.Database.Uri);
        await using var _ = postgres;
        var ingest = await pipeline.StartIngestAsync(Operations, ("Pipeline__Postgres__ConnectionString", uri));
        await OverviewAsync(ingest, o => o is { EventsWaiting: 0, Problems: [{ Cause: "processors_down" }] });

        postgres.Pause();
        await PublishAsync(pipeline, 30);

        var overview = await OverviewAsync(ingest, o =>
            o is { EventsWaiting: 30, Problems: [{ Cause: "server_down", Subject: "postgres" }] }
        );
        Assert.Equal(("unknown", false, null), (overview.State, overview.AreAllChecked, overview.Processors));
    }

    static Task PublishAsync(PipelineUnderTest pipeline, int events) =>
        pipeline.Topic.PublishAsync(Load.Records(RealEvents.Sample(events), 1, 1, CurrentTest.NewRandom()));

    static Task<PipelineOverview> OverviewAsync(HostProcess ingest, Func<PipelineOverview, bool> isExpected) =>
        Until.DoneAsync(
            "the overview is as expected",
            () => GetAsync<PipelineOverview>(ingest, "overview"),
            isExpected
        );

    static async Task<T> GetAsync<T>(HostProcess ingest, string route) =>
        (
            await PipelineUnderTest.Http.GetFromJsonAsync<T>(
                new Uri(ingest.Url, $"api/v1/ops/{route}"),
                ApiJson.Options,
                Cancellation
            )
        )!;

    sealed record PipelineOverview(
        string State,
        long? EventsWaiting,
        Problem[] Problems,
        bool AreAllChecked,
        ConsumerStatus[] Consumers,
        object[]? Processors,
        DeadLetterCount[]? DeadLetters
    );

    sealed record Problem(string Cause, string Subject, bool IsCritical, FindingResponse[] Findings);

    sealed record FindingResponse(string Finding);

    sealed record ConsumerStatus(string Consumer, string State, long? Lag);

    sealed record DeadLetterCount(string Consumer, long Count);

    sealed record PipelineHistory(HistoryStep[] Steps);

    sealed record HistoryStep(long DeadLetters);
}
