using System.Net;
using System.Net.Http.Headers;
using System.Text;
using System.Text.Json.Nodes;
using Pipeline.Pipeline.Tests.Commands;
using Pipeline.Support;

namespace Pipeline.Pipeline.Tests.Scaling;

/// <summary>Real processes that find each other through PostgreSQL.</summary>
[Release]
public sealed class EngineDiscoveryTests
{
    static readonly (string, string) Operations = ("Pipeline__Ingest__Operations", "true");

    static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    [ChildProcess("Processors")]
    public async Task Engines_join_leave_crash_and_hang_under_load_without_a_lost_request()
    {
        await using var pipeline = await PipelineUnderTest.CreateAsync(1);
        // Round robin keeps sending requests to an engine that hangs, so it is the hardest case.
        var ingest = await pipeline.StartIngestAsync(Operations, ("Pipeline__Discovery__Strategy", "RoundRobin"));
        var leaving = await StartEngineAsync(pipeline);
        await EngineAsync(ingest, leaving, e => (string?)e?["state"] == "ready");
        var (sent, completed) = (0, 0);
        using var enough = new CancellationTokenSource();
        var clients = Enumerable.Range(0, 8).Select(_ => SendUntilEnoughAsync()).ToList();

        var joined = await Task.WhenAll(
            StartEngineAsync(pipeline),
            StartEngineAsync(pipeline),
            StartEngineAsync(pipeline)
        );
        var (crashing, hanging) = (joined[0], joined[1]);
        foreach (var engine in joined)
            await EngineAsync(ingest, engine, e => (long?)e?["responses"] > 50);
        await ContinuesAsync("three engines joined");

        leaving.Signal(HostProcess.SigTerm);
        Assert.Equal(0, await leaving.WaitForCompletionAsync());
        await EngineAsync(ingest, leaving, e => e is null);
        await ContinuesAsync("one left");

        await crashing.KillAsync();
        await ContinuesAsync("one crashed");

        hanging.Signal(HostProcess.SigStop);
        await EngineAsync(ingest, hanging, e => e is null || (int)e["pending"]! > 0 || e["error"] is not null);
        // A streamed body waits for the engine's "100 Continue", so it can still go to another engine.
        var streamed = Task.WhenAll(Enumerable.Range(0, 4).Select(_ => SendFloat64Async(ingest)));
        await EngineAsync(ingest, hanging, e => e is null || ((string?)e["state"], (int)e["pending"]!) is ("hung", 0));
        await streamed;
        await ContinuesAsync("one hung");

        var before = (long?)(await EngineAsync(ingest, hanging, _ => true))?["responses"] ?? 0;
        hanging.Signal(HostProcess.SigCont);
        await EngineAsync(ingest, hanging, e => (long?)e?["responses"] > before + 50);
        await EngineAsync(ingest, crashing, e => e is null);
        await enough.CancelAsync();
        await Task.WhenAll(clients);
        CurrentTest.Log($"{completed} of {sent} JSON requests and 4 of 4 float64 requests had the right result");
        Assert.Equal(sent, completed);

        async Task SendUntilEnoughAsync()
        {
            while (!enough.IsCancellationRequested)
            {
                await AnalyzeAsync(ingest, Interlocked.Increment(ref sent));
                Interlocked.Increment(ref completed);
            }
        }

        async Task ContinuesAsync(string change)
        {
            var target = Volatile.Read(ref completed) + 200;
            await Until.TrueAsync($"requests complete after {change}", TimeSpan.FromMinutes(2), () =>
                Volatile.Read(ref completed) >= target || clients.Exists(c => c.IsFaulted)
            );
            await Task.WhenAll(clients.Where(c => c.IsFaulted));
            CurrentTest.Log($"{change}: {completed} requests so far");
        }
    }

    [Fact]
    public async Task Instances_and_doctor_show_the_registered_processes_and_weights_set_the_shares()
    {
        await using var pipeline = await PipelineUnderTest.CreateAsync(1);
        var ingest = await pipeline.StartIngestAsync(
            Operations,
            ("Pipeline__Discovery__Strategy", "WeightedRoundRobin")
        );
        var engines = await Task.WhenAll(StartEngineAsync(pipeline), StartEngineAsync(pipeline, weight: 3));
        await Until.DoneAsync(
            "the engines get 10 and 30 of 40 requests",
            async () =>
            {
                var before = await ResponsesAsync();
                for (var i = 0; i < 40; i++)
                    await SendAsync(ingest, Mean(i));
                return (await ResponsesAsync()).Zip(before, (now, then) => now - then).ToList();
            },
            shares => shares is [10, 30]
        );

        var (code, table) = await CommandLineTests.RunAsync(ingest.Url, "instances");
        Assert.Equal(0, code);
        Assert.Matches($@":{ingest.Id}\tingest\t\S+\t{ingest.Url}\tlive\n", table);
        Assert.Matches($@":{engines[1].Id}\tengine\t\S+\t{engines[1].Url}\tlive\n", table);
        Assert.Matches($@"\n{engines[1].Url}\tregistered\t\w+\t3\t0\t\d+", table);

        await DoctorAsync("no processor with the role events-postgres");
        await pipeline.Database.ValueAsync<Guid>(
            """
            INSERT INTO control.instances VALUES (gen_random_uuid(), now() + interval '1 hour',
                '{"name":"old:1","version":"0.1","roles":["events-postgres"],"consumers":[],"partitions":[],"servers":[],
                "health":{"roads":{},"clock_skew_s":60}}')
            RETURNING id
            """
        );
        await DoctorAsync("0.1 (old:1)");
        await DoctorAsync("processors old:1\tits clock differs");

        async Task<long[]> ResponsesAsync() =>
            await Task.WhenAll(
                engines.Select(async e =>
                    (long)(await EngineAsync(ingest, e, found => found is not null))!["responses"]!
                )
            );

        Task DoctorAsync(string finding) =>
            Until.DoneAsync(
                $"doctor reports {finding}",
                () => CommandLineTests.RunAsync(ingest.Url, "doctor", "--processors-url", $"{engines[0].Url}"),
                result => result.Code == 1 && result.Output.Contains(finding, StringComparison.Ordinal)
            );
    }

    static Task<HostProcess> StartEngineAsync(PipelineUnderTest pipeline, int weight = 1) =>
        pipeline.StartProcessorsAsync(
            ("Pipeline__Processors__Roles", "engine"),
            ("Pipeline__Analysis__Python", "off"),
            ("Pipeline__Analysis__GrpcAddress", "127.0.0.1:0"),
            ("Pipeline__Discovery__Weight", $"{weight}")
        );

    /// <param name="isExpected">Gets null if Ingest doesn't list the engine.</param>
    static Task<JsonNode?> EngineAsync(HostProcess ingest, HostProcess engine, Func<JsonNode?, bool> isExpected) =>
        Until.TrueAsync(
            $"Ingest lists {engine.Url} as expected",
            TimeSpan.FromMinutes(2),
            async () =>
            {
                var list = await PipelineUnderTest.Http.GetFromJsonAsync<JsonNode>(
                    new Uri(ingest.Url, "api/v1/ops/instances"),
                    Cancellation
                );
                return list!["engines"]!.AsArray().SingleOrDefault(e => (string?)e!["address"] == $"{engine.Url}");
            },
            isExpected
        );

    static StringContent Mean(int mean) =>
        new($$$"""{"algorithm":"mean","input":{"values":[0,{{{2 * mean}}}]}}""", Encoding.UTF8, "application/json");

    static async Task AnalyzeAsync(HostProcess ingest, int mean) =>
        Assert.Equal(mean, await SendAsync(ingest, Mean(mean)));

    static async Task SendFloat64Async(HostProcess ingest)
    {
        var body = new ByteArrayContent(BitConverter.GetBytes(7.0));
        body.Headers.ContentType = new MediaTypeHeaderValue("application/x-float64");
        Assert.Equal(7, await SendAsync(ingest, body, "?algorithm=mean"));
    }

    static async Task<double> SendAsync(HostProcess ingest, HttpContent body, string query = "")
    {
        using (body)
        {
            using var response = await PipelineUnderTest.Http.PostAsync(
                new Uri(ingest.Url, $"api/v1/analyze{query}"),
                body,
                Cancellation
            );
            var text = await response.Content.ReadAsStringAsync(Cancellation);
            Assert.True(response.StatusCode == HttpStatusCode.OK, text);
            return (double)JsonNode.Parse(text)!["result"]!["value"]!;
        }
    }
}
