using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Pipeline.Support;

namespace Pipeline.Deploy.Tests.Clients;

/// <summary>The Python examples that run an analysis, against a real processor.</summary>
[Slow]
public sealed class AnalysisExampleTests
{
    const string Python = "/usr/bin/python3";

    static readonly TimeSpan Deadline = TimeSpan.FromMinutes(5);

    [Fact]
    public async Task The_Kafka_example_prints_a_timeout_its_own_result_or_an_error()
    {
        await RequireAsync($"{Python} -c 'import confluent_kafka'", "python3-confluent-kafka");
        await using var pipeline = await PipelineUnderTest.CreateAsync(1);
        await pipeline.WithAnalysisAsync(2);
        const string script = $"{Python} examples/python/kafka_job.py";
        var example =
            $"{script} --requests-topic {pipeline.Requests.Name} --results-topic {pipeline.Results.Name} {pipeline.Requests.Servers}";

        // No processor is running yet. This job finishes later, while the next client waits for its own result.
        await AssertFailsAsync($"{example} median 7 --timeout-s 0.1", "GET /api/v1/task/");
        pipeline.LaunchProcessors(
            ("Pipeline__Processors__Roles", "analysis,failures,results-postgres"),
            ("Pipeline__Analysis__Python", "off")
        );

        await AssertMedianAsync($"{example} median 3 1 2 --timeout-s 240");
        await AssertFailsAsync($"{example} no_such_algorithm 1", "unknown_algorithm: ");
        await AssertFailsAsync(
            $"{script} 127.0.0.1:{Ports.Free()} median 1 --kafka-timeout-s 0.1",
            "Kafka at 127.0.0.1"
        );
    }

    [Fact]
    public async Task The_gRPC_example_prints_a_result_or_an_error_with_the_stubs_of_the_README()
    {
        await RequireAsync(
            $"{Python} -c 'import grpc' && command -v protoc && command -v grpc_python_plugin",
            "python3-grpcio protobuf-compiler protobuf-compiler-grpc"
        );
        using var stubs = new OutsideFolder();
        var readme = await File.ReadAllTextAsync(
            Path.Combine(Repository.Root, "examples/python/README.md"),
            TestContext.Current.CancellationToken
        );
        var protoc = Regex.Match(readme, "(?m)^protoc [^`]+").Value;
        await stubs.RunAsync($"cd \"$REPO\"; {protoc.Replace(".dev/stubs", stubs.Path, StringComparison.Ordinal)}");
        await using var pipeline = await PipelineUnderTest.CreateAsync(1);
        var engine = await pipeline.StartProcessorsAsync(
            ("Pipeline__Processors__Roles", "engine"),
            ("Pipeline__Analysis__Python", "off")
        );
        var script = $"PYTHONPATH={stubs.Path} {Python} examples/python/grpc_call.py";
        var example = $"{script} {(await engine.WaitForGrpcAddressAsync()).Authority}";

        await AssertMedianAsync($"{example} median 3 1 2");
        await AssertFailsAsync($"{example} no_such_algorithm 1", "unknown_algorithm: ");
        await AssertFailsAsync($"{script} 127.0.0.1:{Ports.Free()} median 1", "UNAVAILABLE: ");
    }

    static async Task AssertMedianAsync(string command)
    {
        var (exitCode, output) = await Bash.RunAsync(command, Deadline);
        Assert.True(exitCode == 0, output);
        var result = Assert.Single(output.Split('\n'), line => line.StartsWith('{'));
        Assert.Equal(2, (double)JsonNode.Parse(result)!["value"]!);
    }

    static async Task AssertFailsAsync(string command, string expected)
    {
        var (exitCode, output) = await Bash.RunAsync(command, Deadline);
        Assert.True(exitCode == 1 && output.Contains(expected, StringComparison.Ordinal), output);
        Assert.DoesNotContain("Traceback", output, StringComparison.Ordinal);
    }

    static async Task RequireAsync(string check, string packages) =>
        Assert.SkipUnless((await Bash.RunAsync(check, Deadline)).ExitCode == 0, $"apt-get install {packages}");
}
