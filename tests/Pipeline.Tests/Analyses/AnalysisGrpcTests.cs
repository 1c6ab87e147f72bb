using System.Text.RegularExpressions;
using Pipeline.Support;

namespace Pipeline.Pipeline.Tests.Analyses;

/// <summary>
/// Calls a real processor's engine over gRPC, with Debian's grpcio and, as the docs show, with npm's grpc-js.
/// </summary>
[Slow]
public sealed class AnalysisGrpcTests
{
    const string Python = "/usr/bin/python3";

    static readonly (string, string) Engine = ("Pipeline__Processors__Roles", "engine"),
        NoPython = ("Pipeline__Analysis__Python", "off");

    [Fact]
    public async Task The_legacy_call_works_unchanged_over_TCP_and_a_Unix_socket()
    {
        await SkipWithoutGrpcioAsync();
        await using var pipeline = await PipelineUnderTest.CreateAsync(1);
        var socket = $"/tmp/pipeline-test-{Guid.NewGuid():N}.sock";
        var engine = await pipeline.StartProcessorsAsync(Engine, ("Pipeline__Analysis__GrpcSocket", socket));
        await SkipWithoutAlgorithmsAsync(engine);
        await CallAsync((await engine.WaitForGrpcAddressAsync()).Authority, "older");
        await CallAsync("unix:" + socket, "older");
        Assert.DoesNotContain("Overriding address", engine.Output, StringComparison.Ordinal);
        Assert.Equal(0, await engine.StopAsync(TimeSpan.FromSeconds(30)));
        Assert.False(File.Exists(socket) || File.Exists(socket + ".lock"));
    }

    [Fact]
    public async Task Failed_calls_get_a_matching_status_and_a_busy_engine_reports_when_to_retry()
    {
        await SkipWithoutGrpcioAsync();
        await using var pipeline = await PipelineUnderTest.CreateAsync(1);
        var engine = await pipeline.StartProcessorsAsync(
            Engine,
            NoPython,
            ("Pipeline__Analysis__GrpcMessageBytesMax", $"{1 << 20}")
        );
        await Until.TrueAsync("the engine is ready", TimeSpan.FromSeconds(60), async () =>
            (await PipelineUnderTest.Http.GetAsync(new Uri(engine.Url, "health/ready"))).IsSuccessStatusCode
        );
        await CallAsync((await engine.WaitForGrpcAddressAsync()).Authority, "refusals");
        var small = await pipeline.StartProcessorsAsync(Engine, NoPython, ("Pipeline__Analysis__MaxConcurrent", "1"));
        await CallAsync((await small.WaitForGrpcAddressAsync()).Authority, "busy");
        var unready = await pipeline.StartProcessorsAsync(
            Engine,
            NoPython,
            ("Pipeline__Kafka__BootstrapServers", "127.0.0.1:1")
        );
        await CallAsync((await unready.WaitForGrpcAddressAsync()).Authority, "unready");
    }

    [Fact]
    public async Task The_example_of_the_docs_prints_two_clusters()
    {
        var modules = await NodeJs.RequireGrpcClientAsync();
        var example = Regex
            .Match(
                await File.ReadAllTextAsync(
                    Path.Combine(Repository.Root, "docs/analyze/grpc.md"),
                    TestContext.Current.CancellationToken
                ),
                "(?s)```js\n(.*?)```"
            )
            .Groups[1]
            .Value;
        await using var pipeline = await PipelineUnderTest.CreateAsync(1);
        var engine = await pipeline.StartProcessorsAsync(Engine);
        await SkipWithoutAlgorithmsAsync(engine);
        var (address, script) = ((await engine.WaitForGrpcAddressAsync()).Authority, Path.GetTempFileName());
        try
        {
            await File.WriteAllTextAsync(script, example, TestContext.Current.CancellationToken);
            var (exit, output) = await Until.TrueAsync(
                "kmeans is found",
                TimeSpan.FromSeconds(60),
                () => Bash.RunAsync($"NODE_PATH={modules} ENGINE={address} node {script}", TimeSpan.FromSeconds(60)),
                a => !a.Output.Contains("unknown_algorithm", StringComparison.Ordinal)
            );
            Assert.True(exit == 0 && output.StartsWith("{\"labels\":[", StringComparison.Ordinal), output);
        }
        finally
        {
            File.Delete(script);
        }
    }

    [Fact]
    public async Task The_health_check_of_the_migration_guide_works_on_the_grpc_port()
    {
        const string Address = "127.0.0.1:50051";
        var command = File.ReadLines(Path.Combine(Repository.Root, "docs/send/migrate-from-xtreme1.md"))
            .Single(line => line.StartsWith("curl ", StringComparison.Ordinal) && line.Contains(Address));
        await using var pipeline = await PipelineUnderTest.CreateAsync(1);
        var engine = await pipeline.StartProcessorsAsync(Engine, NoPython);
        command = command.Replace(
            Address,
            (await engine.WaitForGrpcAddressAsync()).Authority,
            StringComparison.Ordinal
        );

        var (_, output) = await Until.TrueAsync(
            "the health check succeeds",
            TimeSpan.FromSeconds(60),
            () => Bash.RunAsync($"no_proxy=127.0.0.1 {command}", TimeSpan.FromSeconds(60)),
            result => result.ExitCode == 0
        );

        Assert.Contains("\"status\":", output, StringComparison.Ordinal);
    }

    static async Task CallAsync(string address, string scenario)
    {
        var (exit, output) = await Bash.RunAsync(
            $"{Python} -B {Repository.Fixture("grpc/engine.py")} {address} {scenario}",
            TimeSpan.FromMinutes(3)
        );
        Assert.True(exit == 0 && output.TrimEnd().EndsWith("all is well", StringComparison.Ordinal), output);
    }

    static async Task SkipWithoutGrpcioAsync()
    {
        var (exit, output) = await Bash.RunAsync(
            $"{Python} -c 'import grpc, google.protobuf'",
            TimeSpan.FromSeconds(60)
        );
        Assert.SkipWhen(exit != 0, $"apt-get install python3-grpcio: {output.TrimEnd().Split('\n')[^1]}");
    }

    /// <summary>Waits for Python first, because the host already serves requests while Python is starting.</summary>
    static async Task SkipWithoutAlgorithmsAsync(HostProcess engine)
    {
        var health = await Until.TrueAsync(
            "Python has started",
            TimeSpan.FromSeconds(60),
            async () =>
                await (
                    await PipelineUnderTest.Http.GetAsync(new Uri(engine.Url, "health"))
                ).Content.ReadAsStringAsync(),
            h => !h.Contains("\"status\":\"starting\"", StringComparison.Ordinal)
        );
        Assert.SkipWhen(
            health.Contains("\"status\":\"unavailable\"", StringComparison.Ordinal),
            $"There are no Python algorithms: {health}"
        );
    }
}
