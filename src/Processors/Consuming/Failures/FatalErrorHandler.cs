using Pipeline.Hosting.Lifetime;
using static Npgsql.PostgresErrorCodes;

namespace Pipeline.Processors.Consuming.Failures;

/// <summary>Stops the process after an error that retrying can't fix.</summary>
sealed class FatalErrorHandler(IHostApplicationLifetime lifetime, ILogger<FatalErrorHandler> log)
{
    public Action<Exception> CreateHandler(string consumer) =>
        e =>
        {
            // Crash, because a graceful shutdown wouldn't start the search for a poison record. The record that used up
            // the memory may belong to any consumer, not only the one that got the exception.
            if (e is OutOfMemoryException)
                ProcessingDeadline.KillProcess($"{consumer}: {e.Message}");
            if (e is PostgresException { SqlState: UndefinedTable or InvalidSchemaName } missing)
                log.SchemaMissing(consumer, missing.MessageText);
            else
                log.Fatal(e, consumer);
            ProcessContext.Current.ExitCode = 1;
            lifetime.StopApplication();
        };

    public void StopForUnsupportedBroker(string reason)
    {
        if (lifetime.ApplicationStopping.IsCancellationRequested)
            return;
        log.BrokerUnsupported(reason);
        ProcessContext.Current.ExitCode = 1;
        lifetime.StopApplication();
    }
}
