using System.Net;
using System.Net.Sockets;
using Pipeline.Hosting.Workers;
using Pipeline.Operations.Instances;
using Pipeline.Sinks.Postgres.Schema;

namespace Pipeline.Operations.Discovery;

/// <summary>Looks the engines up in DNS and in PostgreSQL.</summary>
sealed class EngineLookupWorker(
    EngineDirectory directory,
    InstanceStore instances,
    SchemaReady schema,
    TimeProvider clock,
    ILogger<EngineLookupWorker> log
) : PeriodicWorker(clock, log)
{
    protected override TimeSpan Interval => InstanceStore.HeartbeatInterval;

    protected override string FailureMessage =>
        "The lookup of analysis engines failed. Ingest keeps using the engines that it knows.";

    protected override async Task RunOnceAsync(CancellationToken cancellationToken)
    {
        try
        {
            await Task.WhenAll(ResolveAsync(directory, cancellationToken), ReadRegisteredAsync(cancellationToken));
        }
        finally
        {
            directory.FinishLookup();
        }
    }

    public static async Task ResolveAsync(EngineDirectory directory, CancellationToken cancellationToken)
    {
        if (directory.DnsUrl is not { } url)
            return;
        try
        {
            var addresses = await Dns.GetHostAddressesAsync(url.IdnHost, cancellationToken);
            directory.Update(EngineSource.Dns, [.. addresses.Select(a => new UriBuilder(url) { Host = $"{a}" }.Uri)]);
        }
        catch (SocketException e) when (e.SocketErrorCode is SocketError.HostNotFound or SocketError.NoData)
        {
            // A headless Service without ready pods has no records. Its old addresses may go to other pods.
            directory.Update(EngineSource.Dns, []);
            throw new IOException($"{url.Host} has no address. Start an engine, or check Pipeline:Discovery:Dns.", e);
        }
    }

    async Task ReadRegisteredAsync(CancellationToken cancellationToken)
    {
        if (!directory.UsesRegistered)
            return;
        try
        {
            var addresses =
                from instance in await instances.ListAsync(cancellationToken)
                where instance is { IsLive: true, Heartbeat.IsEngine: true }
                // "pipeline all" has its own engine in the static list, perhaps under another address.
                where !(directory.HasStaticEngines && instance.Heartbeat.Name == Heartbeat.OwnName)
                orderby instance.Heartbeat.Address
                select instance.Heartbeat.ReachableAddress();
            directory.Update(EngineSource.Registered, [.. addresses.OfType<Uri>()]);
        }
        catch (PostgresException e) when (!schema.IsReady && e.SqlState == PostgresErrorCodes.UndefinedTable)
        {
            // No engine can register before the migration.
            directory.Update(EngineSource.Registered, []);
        }
        catch (NpgsqlException) when (!schema.IsReady)
        {
            // The worker that waits for the schema logs these errors.
        }
    }
}
