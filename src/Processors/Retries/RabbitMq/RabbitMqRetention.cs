using Pipeline.Hosting.Settings;
using Pipeline.Operations.Erasure;

namespace Pipeline.Processors.Retries.RabbitMq;

sealed class RabbitMqRetention(RabbitMqOptions options) : IQueueRetention
{
    /// <summary>Binds the settings directly, because a process that runs erasures may not register RabbitMQ.</summary>
    public static RabbitMqRetention FromConfiguration(IConfiguration configuration)
    {
        var options = new RabbitMqOptions();
        new SettingsSection(RabbitMqOptions.Section, typeof(RabbitMqOptions)).Bind(configuration, options);
        return new(options);
    }

    public TimeSpan RetryPeriod => new RetrySchedule(options.Delays, options.AttemptsMax).TotalDelay;

    public string DeadLetterQueue => new RabbitMqNames(options.Prefix).DeadLetters;
}
