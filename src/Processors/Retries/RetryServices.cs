using Pipeline.Hosting.Health;
using Pipeline.Hosting.Settings;
using Pipeline.Processors.Retries.RabbitMq;
using Pipeline.Processors.Servers;

namespace Pipeline.Processors.Retries;

static class RetryServices
{
    /// <summary>Adds the RabbitMQ topology, publisher and receiver. Repeated calls have no effect.</summary>
    public static void AddRabbitMq(this IServiceCollection services)
    {
        if (services.Any(s => s.ServiceType == typeof(RabbitMqTopology)))
            return;
        services.AddArea<RabbitMqOptions>(RabbitMqOptions.Section);
        services
            .AddSingleton<RabbitMqConnector>()
            .AddSingleton<RabbitMqTopology>()
            .AddSingleton<RabbitMqPublisher>()
            .AddSingleton<RabbitMqReceiver>();
        services.AddSingleton(p => new RetrySchedule(
            p.GetRequiredService<RabbitMqOptions>().Delays,
            p.GetRequiredService<RabbitMqOptions>().AttemptsMax
        ));
        services
            .AddSingleton<RetryQueues>()
            .AddSingleton<FailureWorkerSupervisor>()
            .AddSingleton<RecordMessageHandler>();
        services.AddHostedService<TopologyInitializer>();
        services.AddDependency(Dependencies.RabbitMq, p => p.GetRequiredService<RabbitMqPublisher>().PingAsync);
        services.AddSingleton<IServerStateReader, RabbitMqStateReader>();
    }

    /// <summary>Adds the queues and the receiver that retry a consumer's failed records.</summary>
    public static void AddRetries(
        this IServiceCollection services,
        string consumer,
        Func<IServiceProvider, ConsumerRetryHandlers> createHandlers
    )
    {
        services.AddRabbitMq();
        services.AddSingleton(new RetryQueueRegistration(consumer));
        services.AddSingleton<IHostedService>(p =>
        {
            p.GetRequiredService<RetryMetrics>()
                .InitializeCounters(consumer, p.GetRequiredService<RabbitMqOptions>().AttemptsMax);
            return ActivatorUtilities.CreateInstance<RetryReceiver>(p, createHandlers(p));
        });
    }
}
