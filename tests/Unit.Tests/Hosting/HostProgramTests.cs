using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Pipeline.Hosting;
using Pipeline.Hosting.Lifetime;

namespace Pipeline.Unit.Tests.Hosting;

public sealed class HostProgramTests
{
    [Fact]
    public async Task A_crashed_background_service_gives_exit_code_1()
    {
        Assert.Equal(1, await RunAsync(_ => throw new InvalidOperationException()));
        // HttpClient reports a timeout like this.
        Assert.Equal(1, await RunAsync(_ => throw new TaskCanceledException()));
    }

    [Fact]
    public async Task A_service_that_is_canceled_by_shutdown_gives_exit_code_0() =>
        Assert.Equal(0, await RunAsync(lifetime => lifetime.StopApplication()));

    static Task<int> RunAsync(Action<IHostApplicationLifetime> afterStart) =>
        new HostProgram("test", "1.0.0", [])
        {
            Add = builder =>
            {
                builder.Logging.ClearProviders();
                builder.Services.AddOpenTelemetry().WithMetrics();
                builder.Services.AddSingleton(afterStart).AddHostedService<Service>();
            },
            Map = _ => { },
            Stop = _ => new StopTimes(TimeSpan.Zero, TimeSpan.FromMinutes(5)),
            Migrate = _ => throw new NotSupportedException(),
        }.RunAsync(["--urls=http://127.0.0.1:0"]);

    sealed class Service(IHostApplicationLifetime lifetime, Action<IHostApplicationLifetime> afterStart)
        : BackgroundService
    {
        protected override async Task ExecuteAsync(CancellationToken stoppingToken)
        {
            var started = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            lifetime.ApplicationStarted.Register(started.SetResult);
            await started.Task;
            afterStart(lifetime);
            await new TaskCompletionSource().Task.WaitAsync(stoppingToken);
        }
    }
}
