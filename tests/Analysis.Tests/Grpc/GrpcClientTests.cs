using System.Diagnostics;
using Pipeline.Helpers.Algorithms;
using Pipeline.Support;

namespace Pipeline.Analysis.Tests.Grpc;

/// <summary>
/// Tests third-party clients: Debian's grpcio, which discovers the messages by reflection, and npm's grpc-js, which
/// uses the .proto file.
/// </summary>
public sealed class GrpcClientTests
{
    internal const string Python = "/usr/bin/python3";

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Python_grpcio_can_call_the_server_without_the_proto_file(bool bySocket)
    {
        await SkipWithoutGrpcioAsync();
        await CallAsync(bySocket, address => RunAsync(Python, ["-B", Repository.Fixture("grpc/client.py"), address]));
    }

    [Theory]
    [Release]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Grpc_js_can_call_the_server_with_the_proto_file(bool bySocket)
    {
        var modules = await NodeJs.RequireGrpcClientAsync();
        var protos = Path.Combine(Repository.Root, "src", "Analysis", "Grpc");
        await CallAsync(bySocket, address =>
            RunAsync("node", [Repository.Fixture("grpc/client.cjs"), address, protos], ("NODE_PATH", modules))
        );
    }

    static async Task CallAsync(bool bySocket, Func<string, Task<(int Exit, string Output)>> run)
    {
        var engine = new MeanEngine();
        await using var server = await GrpcServer.StartAsync(engine);
        var (exit, output) = await run(bySocket ? "unix:" + server.Socket : server.Http2.Authority);
        Assert.True(exit == 0 && output.TrimEnd().EndsWith("all is well", StringComparison.Ordinal), output);
        // The call that the client abandoned was cancelled on the server too.
        await engine.Cancelled.Task.WaitAsync(TimeSpan.FromSeconds(60));
    }

    internal static async Task SkipWithoutGrpcioAsync()
    {
        var (exit, output) = File.Exists(Python)
            ? await RunAsync(Python, ["-c", "import grpc, google.protobuf"])
            : (1, $"there is no {Python}");
        Assert.SkipWhen(exit != 0, $"apt-get install python3-grpcio: {output.TrimEnd().Split('\n')[^1]}");
    }

    internal static async Task<(int Exit, string Output)> RunAsync(
        string program,
        string[] arguments,
        params (string Name, string Value)[] environment
    )
    {
        var start = new ProcessStartInfo(program, arguments)
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        foreach (var (name, value) in environment)
            start.Environment[name] = value;
        using var deadline = new CancellationTokenSource(TimeSpan.FromMinutes(3));
        using var process = TestCosts.StartProcess(start);
        try
        {
            var (output, error) = (
                process.StandardOutput.ReadToEndAsync(deadline.Token),
                process.StandardError.ReadToEndAsync(deadline.Token)
            );
            await process.WaitForExitAsync(deadline.Token);
            return (process.ExitCode, await error + await output);
        }
        finally
        {
            if (!process.HasExited)
                process.Kill(entireProcessTree: true);
        }
    }
}
