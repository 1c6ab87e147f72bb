using System.Net;
using System.Net.Sockets;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Pipeline.Analysis;
using Pipeline.Analysis.Grpc;

namespace Pipeline.Helpers.Algorithms;

/// <summary>
/// Serves an engine's gRPC services on three endpoints: HTTP/2 over TCP, HTTP/2 over a Unix socket, and HTTP/1.1 over
/// TCP.
/// </summary>
sealed class GrpcServer : IAsyncDisposable
{
    public const int MessageBytesMax = 16 * 1024 * 1024;

    readonly WebApplication _app;
    readonly string _folder = Directory.CreateTempSubdirectory("pipeline-test-grpc-").FullName;

    GrpcServer(IAnalysisEngine engine, AnalysisSettings settings)
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.ConfigureKestrel(kestrel =>
        {
            kestrel.Listen(IPAddress.Loopback, 0, o => o.Protocols = HttpProtocols.Http2);
            kestrel.Listen(IPAddress.Loopback, 0, o => o.Protocols = HttpProtocols.Http1);
            kestrel.ListenUnixSocket(Socket, o => o.Protocols = HttpProtocols.Http2);
        });
        builder.Services.AddSingleton(engine).AddSingleton(settings).AddSingleton<BinaryBodyBudget>();
        builder.Services.AddAnalytics();
        // With this long timeout, a call that blocks the shutdown isn't aborted, so a test can detect it.
        builder.Services.Configure<HostOptions>(o => o.ShutdownTimeout = TimeSpan.FromMinutes(5));
        builder
            .Services.AddHealthChecks()
            .AddCheck("ready", () => IsReady ? HealthCheckResult.Healthy() : HealthCheckResult.Unhealthy());
        _app = builder.Build();
        _app.MapAnalytics();
    }

    public bool IsReady { get; set; } = true;

    /// <summary>The total size of the messages that are being processed.</summary>
    public long BytesInFlight => _app.Services.GetRequiredService<BinaryBodyBudget>().Bytes;

    public string Socket => Path.Combine(_folder, "grpc");

    public Uri Http2 => new(_app.Urls.First(u => u.Contains("127", StringComparison.Ordinal)));

    public Uri Http1 => new(_app.Urls.Last(u => u.Contains("127", StringComparison.Ordinal)));

    public HttpClient Client => field ??= new HttpClient { BaseAddress = Http2 };

    public HttpClient SocketClient =>
        field ??= new HttpClient(new SocketsHttpHandler { ConnectCallback = ConnectAsync })
        {
            BaseAddress = new Uri("http://localhost"),
        };

    public static async Task<GrpcServer> StartAsync(IAnalysisEngine engine, AnalysisSettings? settings = null)
    {
        var server = new GrpcServer(engine, settings ?? new AnalysisSettings { GrpcMessageBytesMax = MessageBytesMax });
        await server._app.StartAsync();
        return server;
    }

    /// <summary>Stops the server after its running calls have completed.</summary>
    public Task StopAsync() => _app.StopAsync();

    async ValueTask<Stream> ConnectAsync(SocketsHttpConnectionContext context, CancellationToken cancellationToken)
    {
        var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        await socket.ConnectAsync(new UnixDomainSocketEndPoint(Socket), cancellationToken);
        return new NetworkStream(socket, ownsSocket: true);
    }

    public async ValueTask DisposeAsync()
    {
        Client.Dispose();
        SocketClient.Dispose();
        using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(1));
        await _app.StopAsync(timeout.Token);
        await _app.DisposeAsync();
        Directory.Delete(_folder, recursive: true);
    }
}
