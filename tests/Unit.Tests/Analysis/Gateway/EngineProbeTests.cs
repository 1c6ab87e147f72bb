using System.Net;
using System.Net.Sockets;
using System.Threading.Channels;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Options;
using Microsoft.Extensions.Time.Testing;
using Pipeline.Analysis.Gateway;
using Pipeline.Hosting.Engines;
using Pipeline.Operations.Discovery;

namespace Pipeline.Unit.Tests.Analysis.Gateway;

/// <summary>The gateway together with discovery. Small web servers stand in for the engines.</summary>
public sealed class EngineProbeTests
{
    static readonly TimeSpan Long = TimeSpan.FromMinutes(2);

    readonly FakeTimeProvider _clock = new();

    static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Every_address_of_a_DNS_name_is_an_engine_and_is_called_by_that_name()
    {
        await using var server = await StartAsync(http =>
        {
            http.Response.Headers[Engine.WeightHeader] = "3";
            return http.Response.WriteAsync($"{http.Request.Host}");
        });
        var host = $"localhost:{new Uri(server.Urls.Single()).Port}";
        var directory = new EngineDirectory([], new() { Dns = $"http://{host}" }, _clock);
        await EngineLookupWorker.ResolveAsync(directory, Cancellation);
        Assert.Equal(
            (await Dns.GetHostAddressesAsync("localhost", Cancellation)).Distinct(),
            directory.Engines.Select(e => IPAddress.Parse(e.Address.Host))
        );

        var engine = directory.Engines.Single(e => e.Address.Host == "127.0.0.1");
        await ProbeAsync(directory, engine, Long);
        Assert.Equal((EngineHealth.Ready, 3), (engine.Health, engine.Weight));
        using var pool = Pool(directory);
        using var response = await pool.SendAsync("analysis/algorithms", null, "default", Cancellation);
        Assert.Equal(host, await response!.Content.ReadAsStringAsync(Cancellation));
    }

    [Fact]
    public async Task A_request_waits_for_a_hung_engine_only_until_another_one_responds()
    {
        // The kernel accepts the connections, as it does for a stopped process.
        using var hung = new TcpListener(IPAddress.Loopback, 0);
        hung.Start();
        var directory = new EngineDirectory([$"http://{hung.LocalEndpoint}"], new(), _clock);
        var engine = directory.Engines[0];
        using var pool = Pool(directory);
        var (request, abandoned) = (
            pool.SendAsync("analysis/analyze", "{}"u8.ToArray(), "default", Cancellation),
            engine.Abandoned
        );
        var timeout = TimeSpan.FromMilliseconds(50);
        _clock.Advance(timeout);
        await ProbeAsync(directory, engine, timeout);
        Assert.Equal((EngineHealth.Hung, 1, false), (engine.Health, engine.Pending, abandoned.IsCancellationRequested));

        await using var other = await StartAsync(http => http.Response.WriteAsync("result"));
        directory.Update(EngineSource.Registered, [new Uri(other.Urls.Single())]);
        await ProbeAsync(directory, engine, timeout);
        using var response = await request.WaitAsync(Long, Cancellation);
        Assert.Equal(("result", 0), (await response!.Content.ReadAsStringAsync(Cancellation), engine.Pending));
    }

    [Fact]
    public async Task A_request_that_freezes_its_engines_moves_only_twice_and_may_return_to_an_earlier_one()
    {
        var received = Channel.CreateUnbounded<int>();
        Task FreezeAsync(HttpContext http)
        {
            received.Writer.TryWrite(http.Connection.LocalPort);
            return Task.Delay(Timeout.Infinite, http.RequestAborted);
        }
        await using WebApplication first = await StartAsync(FreezeAsync),
            second = await StartAsync(FreezeAsync);
        var directory = new EngineDirectory([first.Urls.Single(), second.Urls.Single()], new(), _clock);
        using var pool = Pool(directory);

        var request = pool.SendAsync("analysis/analyze", "{}"u8.ToArray(), "default", Cancellation);
        List<int> ports = [];
        while (ports.Count < 3)
        {
            ports.Add(await received.Reader.ReadAsync(Cancellation).AsTask().WaitAsync(Long, Cancellation));
            await directory.Engines.Single(e => e.Address.Port == ports[^1]).AbandonRequestsAsync();
        }

        Assert.Null(await request.WaitAsync(Long, Cancellation));
        Assert.Equal((false, true), (ports[0] == ports[1], ports[0] == ports[2]));
    }

    [Fact]
    public async Task An_engine_that_is_shutting_down_keeps_its_requests()
    {
        var (received, finish) = (new TaskCompletionSource(), new TaskCompletionSource());
        await using var draining = await StartAsync(async http =>
        {
            if (http.Request.Path == "/health/ready")
                return;
            received.SetResult();
            await finish.Task;
            await http.Response.WriteAsync("result");
        });
        var directory = new EngineDirectory([draining.Urls.Single()], new(), _clock);
        var engine = directory.Engines[0];
        using var pool = Pool(directory);
        var request = pool.SendAsync("analysis/analyze", "{}"u8.ToArray(), "default", Cancellation);
        await received.Task.WaitAsync(Long, Cancellation);
        directory.Update(EngineSource.Registered, [new Uri("http://127.0.0.1:1/")]);
        var stopped = draining.StopAsync(Cancellation);
        await Until.TrueAsync("the engine rejects connections", Long, async () =>
        {
            await ProbeAsync(directory, engine, Long);
            return engine.ProbeError?.Contains("refused", StringComparison.Ordinal) == true;
        });
        _clock.Advance(Long);
        await ProbeAsync(directory, engine, Long);
        Assert.Equal(EngineHealth.Unreachable, engine.Health);
        finish.SetResult();
        using var response = await request;
        Assert.Equal("result", await response!.Content.ReadAsStringAsync(Cancellation));
        await stopped;
    }

    async Task ProbeAsync(EngineDirectory directory, Engine engine, TimeSpan timeout)
    {
        using var worker = new EngineProbeWorker(
            directory,
            new() { ProbeTimeout = timeout },
            _clock,
            NullLogger<EngineProbeWorker>.Instance
        );
        await worker.ProbeAsync(engine, Cancellation);
    }

    static EnginePool Pool(EngineDirectory directory) =>
        new(Options.Create(new EngineOptions { ConnectTimeout = Long }), directory);

    static async Task<WebApplication> StartAsync(RequestDelegate respond)
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        builder.Logging.ClearProviders();
        var server = builder.Build();
        server.Run(respond);
        await server.StartAsync(Cancellation);
        return server;
    }
}
