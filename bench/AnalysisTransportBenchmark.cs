using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using System.Text.Json;
using Google.Protobuf;
using Pipeline.Processors.Analysis.Grpc.Messages;

namespace Pipeline.Benchmarks;

/// <summary>
/// Measures the round trip of <c>mean</c> over each transport, one call at a time. Requests are serialized beforehand.
/// </summary>
static class AnalysisTransportBenchmark
{
    const string AnalyzePath = "api/v1/analyze?algorithm=mean",
        Float64 = "application/x-float64";

    static readonly double[] Million =
    [
        .. Enumerable.Range(0, 1_000_000).Select(i => Math.Round(1000 * Math.Sin(i), 3)),
    ];

    sealed record Call(string Name, Func<Task> SendAsync);

    public static async Task RunAsync(Servers servers, Report report, bool quick)
    {
        await RunAsync(servers, report, "", quick ? 5 : 15);
        if (servers.Before is { } before)
            await RunAsync(new Servers { Repository = before }, report, "before, ", quick ? 5 : 15);
    }

    static async Task RunAsync(Servers servers, Report report, string prefix, int rounds)
    {
        var database = await servers.NewDatabaseAsync();
        var folder = Directory.CreateTempSubdirectory("pipeline-bench-").FullName;
        var (socket, address) = (Path.Combine(folder, "engine.sock"), FindFreeAddress());
        try
        {
            await using var engine = HostProcess.Ours(
                servers,
                "Processors",
                new()
                {
                    ["Pipeline__Postgres__ConnectionString"] = database,
                    ["Pipeline__Processors__Roles"] = "engine",
                    ["Pipeline__Analysis__Python"] = "off",
                    ["Pipeline__Analysis__CacheBytesMax"] = "0",
                    ["Pipeline__Analysis__GrpcAddress"] = address,
                    ["Pipeline__Analysis__GrpcSocket"] = socket,
                }
            );
            using var http1 = new HttpClient { BaseAddress = await engine.ListeningAsync() };
            await using var ingest = HostProcess.Ours(
                servers,
                "Ingest",
                new()
                {
                    ["Pipeline__Postgres__ConnectionString"] = database,
                    ["Pipeline__Kafka__EventsTopic"] = "unused",
                    ["Pipeline__Analysis__Engines__0"] = http1.BaseAddress.ToString(),
                }
            );
            using var gateway = new HttpClient { BaseAddress = await ingest.ListeningAsync() };
            using var tcp = CreateHttp2Client(address, new());
            using var unix = CreateHttp2Client(
                address,
                new() { ConnectCallback = (_, token) => ConnectAsync(socket, token) }
            );
            var raw = MemoryMarshal.AsBytes(Million.AsSpan()).ToArray();
            var json = JsonSerializer.SerializeToUtf8Bytes(
                new { algorithm = "mean", input = new { values = Million } }
            );
            await CompareAsync(
                report,
                $"{prefix}TCP",
                rounds,
                Http("HTTP/1.1", http1, raw, Float64),
                Http("through Ingest", gateway, raw, Float64),
                Http("JSON", http1, json, "application/json")
            );
            foreach (var (name, client) in new[] { ($"{prefix}TCP", tcp), ($"{prefix}Unix socket", unix) })
            {
                await CompareAsync(
                    report,
                    name,
                    rounds,
                    Http("HTTP/2", client, raw, Float64),
                    Analyze("large gRPC", client, Million)
                );
                // An empty batch is the server's cheapest call. A health check does more work.
                var empty = new Call("empty gRPC", () => CallAsync(client, "BatchAnalyze", new byte[5]));
                await CompareAsync(report, name, rounds, empty, Analyze("small gRPC", client, Million[..5]));
            }
        }
        finally
        {
            Directory.Delete(folder, recursive: true);
            await servers.DropDatabaseAsync(database);
        }
    }

    /// <summary>Compares each call's mean time with the first call's. As many rounds again warm up.</summary>
    static async Task CompareAsync(Report report, string transport, int rounds, params Call[] calls)
    {
        var times = Array.ConvertAll(calls, _ => new List<double>());
        for (var round = -rounds; round < rounds; round++)
            foreach (var (call, microseconds) in calls.Zip(times))
            {
                var (clock, count) = (Stopwatch.StartNew(), 0);
                for (; clock.ElapsedMilliseconds < 150; count++)
                    await call.SendAsync();
                if (round >= 0)
                    microseconds.Add(clock.Elapsed.TotalMicroseconds / count);
            }
        foreach (var (call, microseconds) in calls.Zip(times))
            report.Figure($"{transport}, {call.Name}", Report.Median(microseconds), "µs");
        foreach (var (call, microseconds) in calls.Zip(times).Skip(1))
            report.Ratio(
                $"{transport}, {call.Name} / {calls[0].Name}",
                [.. microseconds.Zip(times[0], (a, b) => a / b)]
            );
    }

    static Call Http(string name, HttpClient client, byte[] body, string type) =>
        new(name, () => PostAsync(client, AnalyzePath, body, type));

    static Call Analyze(string name, HttpClient client, double[] values)
    {
        var message = new AnalyzeRequest { Algorithm = "mean", Data = { values } }.ToByteArray();
        byte[] frame = [0, .. BitConverter.GetBytes(IPAddress.HostToNetworkOrder(message.Length)), .. message];
        return new(name, async () =>
        {
            var response = AnalyzeResponse.Parser.ParseFrom((await CallAsync(client, "Analyze", frame)).AsSpan(5));
            if (!response.Success)
                throw new InvalidOperationException(response.Error);
        });
    }

    static Task<byte[]> CallAsync(HttpClient client, string method, byte[] frame) =>
        PostAsync(client, $"analytics.AnalyticsEngine/{method}", frame, "application/grpc");

    static async Task<byte[]> PostAsync(HttpClient client, string path, byte[] body, string type)
    {
        using var content = new ByteArrayContent(body) { Headers = { ContentType = new(type) } };
        using var response = await client.PostAsync(path, content);
        if (response.Headers.TryGetValues("grpc-status", out var status) && status.Single() != "0")
            throw new InvalidOperationException($"{path} failed: {response.Headers}");
        return await response.EnsureSuccessStatusCode().Content.ReadAsByteArrayAsync();
    }

    static HttpClient CreateHttp2Client(string address, SocketsHttpHandler handler) =>
        new(handler)
        {
            BaseAddress = new Uri($"http://{address}"),
            DefaultRequestVersion = HttpVersion.Version20,
            DefaultVersionPolicy = HttpVersionPolicy.RequestVersionExact,
        };

    static async ValueTask<Stream> ConnectAsync(string path, CancellationToken cancellationToken)
    {
        var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        await socket.ConnectAsync(new UnixDomainSocketEndPoint(path), cancellationToken);
        return new NetworkStream(socket, ownsSocket: true);
    }

    static string FindFreeAddress()
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        return listener.LocalEndpoint.ToString()!;
    }
}
