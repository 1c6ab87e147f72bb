using Pipeline.Contracts.Tls;
using Pipeline.Hosting.Lifetime;

namespace Pipeline.Sinks.Postgres.Schema;

/// <summary>
/// Updates the schema in the background at startup, so work that needs no PostgreSQL is not delayed. Retries while the
/// server is unavailable, and stops the host after a permanent error.
/// </summary>
sealed class SchemaInitializer(
    SchemaUpdate update,
    SchemaReady schema,
    TimeProvider clock,
    ILogger<SchemaInitializer> log,
    IHostApplicationLifetime lifetime
) : BackgroundService
{
    static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(1);

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        while (!await TryUpdateAsync(stoppingToken))
            await Task.Delay(RetryDelay, clock, stoppingToken);
    }

    /// <returns>False if the update must be retried.</returns>
    async Task<bool> TryUpdateAsync(CancellationToken cancellationToken)
    {
        try
        {
            await update.RunAsync(cancellationToken);
            schema.Set();
        }
        catch (Exception e) when (PostgresFaults.Classify(e) == StoreFault.Transient)
        {
            log.MigrationWaiting(PostgresErrors.Describe(e) ?? Reason.Of(e));
            return false;
        }
        catch (Exception e) when (e is not OperationCanceledException)
        {
            log.MigrationFailed(PostgresErrors.Describe(e) ?? e.Message);
            ProcessContext.Current.ExitCode = 1;
            lifetime.StopApplication();
        }
        return true;
    }
}
