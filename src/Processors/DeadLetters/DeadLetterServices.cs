using Pipeline.Hosting.Settings;
using Pipeline.Processors.Retries;
using Pipeline.Sinks.DeadLetters;

namespace Pipeline.Processors.DeadLetters;

static class DeadLetterServices
{
    /// <summary>
    /// Adds the <c>failures</c> role, which publishes stored dead letters to RabbitMQ and stores those that arrive from
    /// RabbitMQ.
    /// </summary>
    public static void AddFailures(this IServiceCollection services)
    {
        services.AddRabbitMq();
        services.AddSessions(UnpublishedDeadLetters.SessionsKey);
        services.AddSingleton<UnpublishedDeadLetters>().AddHostedService<DeadLetterOutbox>();
        services.AddHostedService<DeadLetterReceiver>();
    }

    /// <summary>Adds the services that count each tenant's dead letters and report floods to Ingest.</summary>
    public static void AddFloodReporter(this IServiceCollection services)
    {
        services.AddArea<DeadLetterQuotaOptions>(DeadLetterQuotaOptions.Section);
        services.AddSingleton<DeadLetterQuota>().AddSingleton<FloodWriter>();
        services.AddSingleton<FloodReporter>().AddHostedService(p => p.GetRequiredService<FloodReporter>());
    }
}
