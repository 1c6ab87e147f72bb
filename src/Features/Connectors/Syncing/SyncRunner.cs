using Pipeline.Features.Connectors.Tools;
using Pipeline.Features.Imports.Publishing;
using Pipeline.Features.People.Names;

namespace Pipeline.Features.Connectors.Syncing;

/// <summary>Runs one sync of a leased connector, and records how it ended.</summary>
sealed partial class SyncRunner(
    SyncStore store,
    SyncLeases leases,
    ConfiguredConnectors configured,
    TokenCipher cipher,
    PullDelivery delivery,
    StoredTasks tasks,
    StorageWait storage,
    TimeProvider clock,
    ILogger<SyncRunner> log
)
{
    static readonly TimeSpan CheckInterval = TimeSpan.FromMinutes(15),
        BackoffMax = TimeSpan.FromMinutes(5),
        RetryAfterMax = TimeSpan.FromDays(1);

    /// <summary>Never throws.</summary>
    public async Task RunAsync(ConnectorRow row, CancellationToken stoppingToken)
    {
        StoreErrors.SetOrigin(log, nameof(SyncRunner));
        try
        {
            var error = await leases.RunAsync(row.Owner!.Value, leased => TrySyncAsync(row, leased), stoppingToken);
            await store.FinishAsync(row, error, DelayAfter(row, error), stoppingToken);
            if (error is not null && error.Code != row.ErrorCode)
                LogFailure(log, row.Name, row.Tenant, error.Message);
            else if (error is null && row.ErrorCode is not null)
                LogRecovery(log, row.Name, row.Tenant);
        }
        catch (Exception)
        {
            // The host is stopping, the lease is lost, or PostgreSQL is unavailable. The next sync resumes at the cursor.
            await Lease.TryReleaseAsync(timeout => store.ReleaseAsync(row, timeout), clock);
        }
    }

    /// <summary>Each failure in a row adds an interval, up to a limit.</summary>
    static TimeSpan DelayAfter(ConnectorRow row, ToolException? error) =>
        error is null
            ? row.PollInterval
            : (
                (TimeSpan[])
                    [
                        row.PollInterval,
                        TimeSpan.FromTicks(
                            Math.Min(row.PollInterval.Ticks * Math.Min(row.Failures + 1, 5), BackoffMax.Ticks)
                        ),
                        TimeSpan.FromTicks(Math.Min(error.RetryAfter?.Ticks ?? 0, RetryAfterMax.Ticks)),
                    ]
            ).Max();

    async Task<ToolException?> TrySyncAsync(ConnectorRow row, CancellationToken cancellationToken)
    {
        var definition = row.ToDefinition();
        try
        {
            await SyncAsync(row, definition, cancellationToken);
            return null;
        }
        catch (Exception e) when (e is not LeaseLostException && !cancellationToken.IsCancellationRequested)
        {
            if (ToolException.From(e, definition.Tool) is { } failure)
                return failure;
            if (e is DeliveryFailedException)
                return new("not_taken", $"Kafka didn't accept the events. {e.Message} The next sync sends them again.");
            if (StoreErrors.TryLog(e))
                return new("store_unavailable", $"A query in PostgreSQL failed: {StoreErrors.Describe(e)}");
            LogBug(log, row.Name, row.Tenant, e);
            return new("internal_error", $"The sync failed with {e.GetType().Name}. See the log of Ingest.");
        }
    }

    async Task SyncAsync(ConnectorRow row, ConnectorDefinition definition, CancellationToken cancellationToken)
    {
        var connection = definition.Connect(await ReadTokenAsync(row, definition, cancellationToken), clock);
        var client = definition.Tool.CreateClient(connection);
        var sync = new Sync(row, store, delivery, await delivery.StartAsync(cancellationToken))
        {
            HasLabels = await delivery.HasLabelsAsync(row, cancellationToken),
        };
        if (sync.IsRequested || clock.GetUtcNow() - sync.State.CheckedAt > CheckInterval)
            sync.SetAccount(await client.CheckAsync(cancellationToken), clock.GetUtcNow());

        sync.Projects = await client.ListProjectsAsync(cancellationToken);
        foreach (var project in sync.Projects)
            sync.Session.SetName(NamedKind.Project, sync.Session.QualifyId(project.Id), project.Name);
        if (definition.DescribeMissing(sync.Projects) is { } missing)
            sync.Session.Warn(ToolException.NoSuchProject, missing);
        await client.PullAsync(sync, cancellationToken);
        await new Reconciler(sync, client, tasks, storage, clock).RunAsync(cancellationToken);
        await sync.CompleteAsync(connection.Http.Requests, cancellationToken);
    }

    async Task<string> ReadTokenAsync(
        ConnectorRow row,
        ConnectorDefinition definition,
        CancellationToken cancellationToken
    )
    {
        if (row.Token is null)
            return await configured.ReadTokenAsync(definition, cancellationToken);
        var token = cipher.Decrypt(definition, new StoredToken(row.KeyId, row.Token));
        // After a key rotation, the old key can then be removed.
        if (cipher.KeyIds.First() != row.KeyId)
            await store.SaveTokenAsync(row, cipher.Encrypt(definition, token), cancellationToken);
        return token;
    }

    [LoggerMessage(210, LogLevel.Warning, "Connector {Connector} of tenant {Tenant} failed and will retry. {Reason}")]
    static partial void LogFailure(ILogger log, string connector, string tenant, string reason);

    [LoggerMessage(211, LogLevel.Information, "Connector {Connector} of tenant {Tenant} works again.")]
    static partial void LogRecovery(ILogger log, string connector, string tenant);

    [LoggerMessage(212, LogLevel.Error, "Connector {Connector} of tenant {Tenant} failed unexpectedly.")]
    static partial void LogBug(ILogger log, string connector, string tenant, Exception exception);
}
