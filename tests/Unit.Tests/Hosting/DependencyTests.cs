using Pipeline.Hosting.Health;

namespace Pipeline.Unit.Tests.Hosting;

public sealed class DependencyTests
{
    static readonly CancellationToken Token = TestContext.Current.CancellationToken;

    [Fact]
    public async Task The_state_is_unknown_until_the_first_probe()
    {
        var dependency = new Dependency("store", TimeProvider.System, _ => Task.CompletedTask);
        Assert.Null(dependency.State);
        await dependency.AskAsync(Token);
        Assert.True(dependency.State is { Healthy: true, LastError: null, LastErrorAt: null, LatencyMs: >= 0 });
    }

    [Fact]
    public async Task The_last_error_is_kept_after_recovery()
    {
        var fails = true;
        var dependency = new Dependency("store", TimeProvider.System, _ =>
            fails ? Task.FromException(new IOException("down")) : Task.CompletedTask
        );
        await dependency.AskAsync(Token);
        Assert.True(dependency.State is { Healthy: false, LastError: "down", LastErrorAt: not null });
        fails = false;
        await dependency.AskAsync(Token);
        Assert.True(dependency.State is { Healthy: true, LastError: "down", LastErrorAt: not null });
    }

    [Fact]
    public async Task A_hanging_probe_is_unhealthy_after_the_timeout_even_if_it_ignores_cancellation()
    {
        var dependency = new Dependency("store", TimeProvider.System, _ => new TaskCompletionSource().Task);
        await dependency.AskAsync(Token).WaitAsync(TimeSpan.FromSeconds(20), Token);
        Assert.True(dependency.State is { Healthy: false, LatencyMs: > 2000 });
    }

    [Fact]
    public async Task A_cancelled_probe_does_not_change_the_state()
    {
        using var cancellation = new CancellationTokenSource();
        var dependency = new Dependency("store", TimeProvider.System, token => Task.Delay(Timeout.Infinite, token));
        var probe = dependency.AskAsync(cancellation.Token);
        await cancellation.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => probe);
        Assert.Null(dependency.State);
    }

    [Fact]
    public async Task DependencyWatch_probes_every_dependency_and_reports_health_by_name()
    {
        var watch = new DependencyWatch(
            [
                new Dependency("good", TimeProvider.System, _ => Task.CompletedTask),
                new Dependency("bad", TimeProvider.System, _ => throw new IOException("down")),
            ],
            TimeProvider.System
        );
        Assert.False(watch.IsHealthy("good"));
        await watch.StartAsync(Token);
        await Until.TrueAsync("both dependencies were probed", TimeSpan.FromSeconds(10), () =>
            watch.Dependencies.All(d => d.State is not null)
        );
        await watch.StopAsync(Token);
        Assert.True(watch.IsHealthy("good"));
        Assert.False(watch.IsHealthy("bad"));
        Assert.False(watch.IsHealthy("unknown"));
    }
}
