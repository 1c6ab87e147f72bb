using System.Diagnostics;
using System.Text.Json;
using Pipeline.Support;

namespace Pipeline.Pipeline.Tests.Monitoring;

/// <summary>A span as Jaeger shows it.</summary>
/// <param name="Name">The service name and the span name.</param>
/// <param name="Chain">The span names from the root of the trace to this span.</param>
/// <param name="Id">The span's id in <c>traceparent</c> format, without the flags.</param>
sealed record JaegerSpan(string Name, string Chain, string Id, IReadOnlyDictionary<string, string> Tags)
{
    public string TraceId => Id.Split('-')[1];
}

/// <summary>A real Jaeger with in-memory storage, for one test class.</summary>
sealed class JaegerServer : IAsyncDisposable
{
    const string Program = "jaeger-all-in-one";
    readonly string _script,
        _folder = Directory.CreateTempSubdirectory("pipeline-jaeger-").FullName;
    readonly int _port = Ports.Free(inARow: 7);
    OwnProcess? _fromPath;

    JaegerServer(string script) => _script = script;

    static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public static async Task<JaegerServer> StartAsync()
    {
        var script = Repository.Toolbox is { } toolbox ? Path.Combine(toolbox, "jaeger", "jaeger") : "";
        Assert.SkipUnless(
            File.Exists(script)
                || (await Bash.RunAsync($"command -v {Program}", TimeSpan.FromMinutes(1))).ExitCode == 0,
            $"These tests need Jaeger 1.65. Put {Program} on PATH, or set PIPELINE_TOOLBOX."
        );
        var jaeger = new JaegerServer(script);
        await (File.Exists(script) ? jaeger.RunAsync("start") : jaeger.StartFromPathAsync());
        return jaeger;
    }

    /// <summary>Settings that make a host trace every request.</summary>
    public (string, string)[] Settings =>
        [
            ("OTEL_EXPORTER_OTLP_ENDPOINT", $"http://127.0.0.1:{_port + 3}"),
            ("OTEL_TRACES_SAMPLER_ARG", "1"),
            ("OTEL_BSP_SCHEDULE_DELAY", "500"),
        ];

    /// <summary>Returns all spans of the traces that include the processors.</summary>
    public async Task<IReadOnlyList<JaegerSpan>> SpansAsync()
    {
        using var traces = JsonDocument.Parse(
            await PipelineUnderTest.Http.GetStringAsync(
                new Uri($"http://127.0.0.1:{_port}/api/traces?service=pipeline-processors&limit=1000"),
                Cancellation
            )
        );
        return [.. traces.RootElement.GetProperty("data").EnumerateArray().SelectMany(Spans)];
    }

    static IEnumerable<JaegerSpan> Spans(JsonElement trace)
    {
        var spans = trace.GetProperty("spans").EnumerateArray().ToDictionary(s => s.GetProperty("spanID").GetString()!);
        foreach (var (id, span) in spans)
        {
            var chain = new List<string>();
            for (JsonElement? at = span; at is { } s; at = Parent(s))
                chain.Insert(0, Name(s));
            yield return new JaegerSpan(
                Name(span),
                string.Join(" > ", chain),
                $"00-{span.GetProperty("traceID").GetString()}-{id}",
                span.GetProperty("tags")
                    .EnumerateArray()
                    .ToDictionary(t => t.GetProperty("key").GetString()!, t => t.GetProperty("value").ToString())
            );
        }

        JsonElement? Parent(JsonElement span) =>
            span.GetProperty("references")
                .EnumerateArray()
                .FirstOrDefault(r => r.GetProperty("refType").GetString() == "CHILD_OF")
                is { ValueKind: JsonValueKind.Object } parent
            && spans.TryGetValue(parent.GetProperty("spanID").GetString()!, out var found)
                ? found
                : null;

        string Name(JsonElement span) =>
            trace
                .GetProperty("processes")
                .GetProperty(span.GetProperty("processID").GetString()!)
                .GetProperty("serviceName")
                .GetString()!
                .Replace("pipeline-", "", StringComparison.Ordinal)
            + $": {span.GetProperty("operationName").GetString()}";
    }

    Task StartFromPathAsync()
    {
        _fromPath = OwnProcess.AsCurrentUser();
        string[] command =
        [
            Program,
            $"--query.http-server.host-port=127.0.0.1:{_port}",
            $"--query.grpc-server.host-port=127.0.0.1:{_port + 1}",
            $"--collector.otlp.http.host-port=127.0.0.1:{_port + 2}",
            $"--collector.otlp.grpc.host-port=127.0.0.1:{_port + 3}",
            $"--admin.http.host-port={_fromPath.Address}",
            $"--collector.http-server.host-port=127.0.0.1:{_port + 5}",
            $"--collector.grpc-server.host-port=127.0.0.1:{_port + 6}",
        ];
        var probe = $"curl -sf http://127.0.0.1:{_port}/api/services";
        return _fromPath.EnsureRunningAsync("Jaeger", command, async () =>
            (await Bash.RunAsync(probe, TimeSpan.FromMinutes(1))).ExitCode == 0
        );
    }

    /// <summary>Discards the output, because the server would inherit any pipes and keep them open.</summary>
    async Task RunAsync(string command)
    {
        var start = new ProcessStartInfo(
            "bash",
            ["-c", "exec \"$@\" >/dev/null 2>&1", "jaeger", _script, command, "--dir", _folder]
        );
        start.Environment["JAEGER_PORT_BASE"] = $"{_port}";
        using var process = Process.Start(start)!;
        await process.WaitForExitAsync(CancellationToken.None);
        Assert.Equal(0, process.ExitCode);
    }

    public async ValueTask DisposeAsync()
    {
        if (_fromPath is null)
            await RunAsync("stop");
        else
            await _fromPath.DisposeAsync();
        Directory.Delete(_folder, recursive: true);
    }
}
