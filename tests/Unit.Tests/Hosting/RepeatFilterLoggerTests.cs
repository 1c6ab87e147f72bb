using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Time.Testing;
using Pipeline.Hosting;
using Pipeline.Hosting.Telemetry;

namespace Pipeline.Unit.Tests.Hosting;

public sealed class RepeatFilterLoggerTests
{
    sealed class Factory(ILogger log) : ILoggerFactory
    {
        public ILogger CreateLogger(string categoryName) => log;

        public void AddProvider(ILoggerProvider provider) => throw new NotSupportedException();

        public void Dispose() { }
    }

    [Fact]
    public void A_warning_is_repeated_only_after_a_minute_or_a_recovery()
    {
        var (written, clock) = (new CollectingLogger<Factory>(), new FakeTimeProvider());
        var log = new RepeatFilterLogger<Factory>(new Factory(written), clock);
        for (var i = 0; i < 100; i++)
        {
            log.DependencyIsNotReady("kafka", $"Connection refused (after {i}ms in state CONNECT)");
            log.DependencyIsNotReady("postgres", "down");
        }
        Assert.Equal(2, written.Lines.Count);

        clock.Advance(TimeSpan.FromMinutes(1));
        log.DependencyIsNotReady("postgres", "down");
        Assert.Equal(3, written.Lines.Count);

        log.DependencyIsReady("postgres");
        log.DependencyIsNotReady("postgres", "down");
        Assert.Equal(5, written.Lines.Count);
    }
}
