using System.Net;
using Pipeline.Cli.Demo.Simulation;
using Pipeline.DevTool.Sending;

namespace Pipeline.DevTool.Tests;

public sealed class IngestClientTests : IDisposable
{
    /// <summary>The shortest possible Retry-After, to keep the tests fast.</summary>
    const string NoDelay = "0";

    static readonly SimulationOptions Work = new()
    {
        Users = 1,
        Days = 3,
        Rate = 30,
        SkewShare = 0,
        Until = new(2026, 11, 20, 0, 0, 0, TimeSpan.Zero),
    };

    readonly string _file = Path.GetTempFileName();

    [Fact]
    public async Task Simulated_events_are_retried_for_as_long_as_Ingest_returns_503()
    {
        await using var ingest = await ScriptedIngest.StartAsync(
            Enumerable.Repeat(new ScriptedResponse(HttpStatusCode.ServiceUnavailable, NoDelay), 50)
        );
        var (tally, events) = await SimulateAsync(ingest);
        Assert.Equal((events.Count, 0), (tally.Accepted, tally.Rejected));
        Assert.Equal(events.Order(), ingest.Accepted.Order());
        Assert.InRange(ingest.Requests.Count, 51, int.MaxValue);
    }

    [Fact]
    public async Task Only_the_simulated_events_that_were_not_accepted_are_retried()
    {
        await using var ingest = await ScriptedIngest.StartAsync(
            new ScriptedResponse(RetryIndexes: [1, 3]),
            new ScriptedResponse(HttpStatusCode.ServiceUnavailable, NoDelay)
        );
        var (tally, events) = await SimulateAsync(ingest);
        Assert.Equal((events.Count, 0), (tally.Accepted, tally.Rejected));
        Assert.Equal(events.Order(), ingest.Accepted.Order());
        Assert.Contains(ingest.Requests, request =>
            request.SequenceEqual([ingest.Requests[0][1], ingest.Requests[0][3]])
        );
    }

    [Fact]
    public async Task Repeated_429_responses_fail_the_simulation_with_the_last_response()
    {
        await using var ingest = await ScriptedIngest.StartAsync(
            Enumerable.Repeat(new ScriptedResponse(HttpStatusCode.TooManyRequests, NoDelay), 100)
        );
        var failure = await Assert.ThrowsAsync<FailureException>(() => SimulateAsync(ingest));
        Assert.EndsWith(
            "last response: 429 The log holds what PostgreSQL has not taken yet.",
            failure.Message,
            StringComparison.Ordinal
        );
        Assert.Empty(ingest.Accepted);
    }

    [Fact]
    public async Task File_events_with_ids_are_retried_without_the_rest_of_their_batch()
    {
        string[] lines = [.. Enumerable.Range(0, 5).Select(i => $$"""{"event_id":"{{i}}"}""")];
        await File.WriteAllLinesAsync(_file, lines);
        await using var ingest = await ScriptedIngest.StartAsync(
            new ScriptedResponse(RetryIndexes: [0, 4]),
            new ScriptedResponse(HttpStatusCode.ServiceUnavailable, NoDelay),
            new ScriptedResponse(RetryIndexes: [1])
        );
        Assert.Equal(
            0,
            await HttpSender.Run(Arguments.Parse(["--url", $"{ingest.Url}", "--file", _file]), CancellationToken.None)
        );
        Assert.Equal(lines.Order(), ingest.Accepted.Order());
        Assert.Equal([lines[4]], ingest.Requests[^1]);
    }

    [Fact]
    public async Task File_events_without_ids_are_retried_as_a_whole_batch_because_their_index_is_their_id()
    {
        string[] lines = ["""{"n":0}""", """{"n":1}""", """{"n":2}"""];
        await File.WriteAllLinesAsync(_file, lines);
        await using var ingest = await ScriptedIngest.StartAsync(new ScriptedResponse(RetryIndexes: [1]));
        Assert.Equal(
            0,
            await HttpSender.Run(Arguments.Parse(["--url", $"{ingest.Url}", "--file", _file]), CancellationToken.None)
        );
        Assert.Equal([lines, lines], ingest.Requests);
    }

    static async Task<(SendCounts Tally, List<string> Events)> SimulateAsync(ScriptedIngest ingest)
    {
        var events = new SimulatedWork(Work)
            .Events()
            .Select(e => System.Text.Encoding.UTF8.GetString(e.Bytes.Span))
            .ToList();
        using var http = new HttpClient { BaseAddress = ingest.Url };
        var tally = new SendCounts();
        await new EventsByHttp(new IngestClient(http, _ => { }), new SendPacer(null), tally, Work.Seed).Send(
            tally.Track(new SimulatedWork(Work).Events()),
            CancellationToken.None
        );
        return (tally, events);
    }

    public void Dispose() => File.Delete(_file);
}
