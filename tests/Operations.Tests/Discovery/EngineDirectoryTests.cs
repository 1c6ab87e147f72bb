using System.Net;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Npgsql;
using Pipeline.Hosting.Engines;
using Pipeline.Operations.Discovery;
using Pipeline.Support;

namespace Pipeline.Operations.Tests.Discovery;

public sealed class EngineDirectoryTests
{
    static readonly Uri First = new("http://127.0.0.1:1/"),
        Second = new("http://127.0.0.1:2/");

    readonly FakeTimeProvider _clock = new();

    static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(null, null, null, true)]
    [InlineData(null, null, false, false)]
    [InlineData("http://127.0.0.1:1", null, null, false)]
    [InlineData(null, "http://localhost:1", null, false)]
    [InlineData("http://127.0.0.1:1", null, true, true)]
    public void Registered_engines_are_the_default_only_without_another_source(
        string? engine,
        string? dns,
        bool? setting,
        bool isUsed
    )
    {
        var directory = new EngineDirectory(
            engine is null ? [] : [engine],
            new() { Dns = dns, UseRegistered = setting },
            _clock
        );
        Assert.Equal(isUsed, directory.UsesRegistered);
    }

    [Fact]
    public void An_engine_in_two_sources_counts_once_and_the_DNS_name_is_not_a_static_engine()
    {
        var directory = new EngineDirectory(
            ["http://127.0.0.1:1", "http://localhost:3"],
            new() { Dns = "http://localhost:3" },
            _clock
        );
        directory.Update(EngineSource.Registered, [First, Second]);
        Assert.Equal(
            [(First, EngineSource.Static), (Second, EngineSource.Registered)],
            directory.Known.Select(k => (k.Engine.Address, k.Source!.Value))
        );
    }

    [Fact]
    public void An_unhealthy_engine_is_chosen_only_if_no_healthier_one_is_left()
    {
        var directory = new EngineDirectory(Enumerable.Range(1, 4).Select(p => $"http://127.0.0.1:{p}"), new(), _clock);
        EngineHealth[] states =
        [
            EngineHealth.Hung,
            EngineHealth.NotReady,
            EngineHealth.Ready,
            EngineHealth.Unreachable,
        ];
        foreach (var (engine, state) in directory.Engines.Zip(states))
            engine.Health = state;
        List<Engine> tried = [];
        while (directory.Choose(e => !tried.Contains(e), null) is { } next)
            tried.Add(next);
        Assert.Equal([3, 2, 4, 1], tried.Select(e => e.Address.Port));

        tried[0].RecordFailure("reset", TimeSpan.FromSeconds(1));
        Assert.Same(tried[1], directory.Choose(_ => true, null));
        _clock.Advance(TimeSpan.FromSeconds(1));
        Assert.Same(tried[0], directory.Choose(_ => true, null));
    }

    [Fact]
    public void An_engine_whose_heartbeat_expired_is_a_fallback_for_30_seconds_while_it_responds()
    {
        var directory = new EngineDirectory([], new(), _clock);
        directory.Update(EngineSource.Registered, [First, Second]);
        directory.Update(EngineSource.Registered, [Second]);
        Assert.All(Enumerable.Range(0, 3), _ => Assert.Equal(Second, directory.Choose(_ => true, null)!.Address));
        Assert.Equal(First, directory.Choose(e => e.Address != Second, null)!.Address);
        _clock.Advance(TimeSpan.FromSeconds(30));
        directory.Update(EngineSource.Registered, [Second]);
        Assert.Equal(Second, Assert.Single(directory.Known).Engine.Address);
    }

    [Fact]
    public void Pending_requests_do_not_extend_the_fallback_period()
    {
        var directory = new EngineDirectory([], new(), _clock);
        directory.Update(EngineSource.Registered, [First]);
        directory.Engines[0].BeginRequest();
        directory.Update(EngineSource.Registered, []);
        _clock.Advance(TimeSpan.FromSeconds(30));
        directory.Update(EngineSource.Registered, []);
        Assert.Single(directory.Known);
        Assert.Null(directory.Choose(_ => true, null));
    }

    [Fact]
    public void Only_static_engines_are_called_through_the_proxy()
    {
        var proxy = new StaticEngineProxy([First], new WebProxy("http://127.0.0.1:3"));
        Assert.Equal((false, true), (proxy.IsBypassed(new(First, "health")), proxy.IsBypassed(Second)));
    }

    [Fact]
    public void An_engine_that_left_is_still_probed_while_requests_wait_for_it()
    {
        var directory = new EngineDirectory([], new(), _clock);
        directory.Update(EngineSource.Registered, [First]);
        var engine = directory.Engines[0];
        engine.BeginRequest();
        engine.Health = EngineHealth.Unreachable;
        directory.Update(EngineSource.Registered, []);
        Assert.Single(directory.Known);
        Assert.Null(directory.Choose(_ => true, null));
        engine.EndRequest();
        directory.Update(EngineSource.Registered, []);
        Assert.Empty(directory.Known);
    }

    [Fact]
    public async Task Analyses_are_unconfigured_only_if_PostgreSQL_has_responded_and_never_listed_an_engine()
    {
        var directory = new EngineDirectory([], new(), _clock);
        var early = directory.IsConfiguredAsync(Cancellation);
        Assert.False(early.IsCompleted);
        directory.FinishLookup();
        Assert.True(await early);
        directory.Update(EngineSource.Registered, []);
        Assert.False(await directory.IsConfiguredAsync(Cancellation));
        directory.Update(EngineSource.Registered, [First]);
        directory.Update(EngineSource.Registered, []);
        Assert.True(await directory.IsConfiguredAsync(Cancellation));
    }

    [Fact]
    public async Task A_database_that_is_not_migrated_yet_has_no_engines()
    {
        var name = $"discovery_{Guid.NewGuid():N}";
        await using var database = await TestDatabase.CreateAsync(name);
        await using var source = NpgsqlDataSource.Create(TestServers.PostgresSettings(name));
        var directory = new EngineDirectory([], new(), _clock);
        using var worker = new EngineLookupWorker(
            directory,
            new(source),
            new(),
            _clock,
            NullLogger<EngineLookupWorker>.Instance
        );
        await worker.StartAsync(Cancellation);
        Assert.False(await directory.IsConfiguredAsync(Cancellation));
        await worker.StopAsync(Cancellation);
    }

    [Theory]
    [InlineData("http://engines.example:8080", "engines.example:8080")]
    [InlineData("http://[::1]:8080", "[::1]:8080")]
    public void An_engine_from_DNS_is_called_by_the_configured_host(string dns, string host)
    {
        var directory = new EngineDirectory([], new() { Dns = dns }, _clock);
        directory.Update(EngineSource.Dns, [First]);
        using var request = directory.Engines[0].NewRequest(HttpMethod.Get, "health/ready");
        Assert.Equal(host, request.Headers.Host);
    }

    [Theory]
    [InlineData("engines.example")]
    [InlineData("engines.example:8080")]
    [InlineData("ftp://engines.example")]
    [InlineData("http://ada:secret@engines.example")]
    [InlineData("http://engines.example/?a=b")]
    public void An_invalid_engine_URL_is_rejected(string url)
    {
        var options = new DiscoveryOptions { Address = url, Dns = url };
        Assert.Equal(["Address", "Dns"], options.Validate(new(options)).SelectMany(e => e.MemberNames));
    }

    [Fact]
    public void A_wildcard_address_is_not_a_valid_engine_URL() =>
        Assert.All([IPAddress.Any, IPAddress.IPv6Any], wildcard =>
            Assert.Null(DiscoveryOptions.ParseUrl($"http://{new IPEndPoint(wildcard, 8080)}"))
        );
}
