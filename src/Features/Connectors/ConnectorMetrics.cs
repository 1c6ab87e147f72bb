using System.Diagnostics.Metrics;
using Pipeline.Features.Connectors.Api;
using Pipeline.Hosting.Workers;
using Pipeline.Sinks.Postgres.Schema;

namespace Pipeline.Features.Connectors;

/// <summary>Reports the state of all connectors, whichever Ingest runs them.</summary>
sealed class ConnectorMetrics(
    ConnectorStore store,
    SchemaReady schema,
    IMeterFactory meters,
    WorkPoller poller,
    TimeProvider clock,
    ILogger<ConnectorMetrics> log
) : PeriodicWorker(clock, log)
{
    volatile ConnectorStatus[] _connectors = [];

    protected override TimeSpan Interval => TimeSpan.FromSeconds(5);

    protected override string FailureMessage => "Ingest can't read the connectors, so their metrics are out of date.";

    protected override Task PrepareAsync(CancellationToken cancellationToken)
    {
        var meter = meters.Create("Pipeline.Ingest");
        meter.CreateObservableGauge(
            "pipeline_connector_failing",
            () => Measure(c => c.Error is null ? 0 : 1),
            description: "1 if the connector's last sync failed."
        );
        meter.CreateObservableGauge(
            "pipeline_connector_behind",
            () => Measure(c => c.IsBehind ? 1 : 0),
            description: "1 if the connector hasn't finished a sync for three poll intervals, and at least 15 minutes."
        );
        meter.CreateObservableGauge(
            "pipeline_connector_own_work_only",
            () => Measure(c => c.OwnWorkOnly ? 1 : 0),
            description: "1 if the tool shows the connector's account only its own work."
        );
        meter.CreateObservableGauge(
            "pipeline_connector_last_sync_timestamp_seconds",
            () => Measure(c => c.LastSyncAt is { } at ? new DateTimeOffset(at).ToUnixTimeSeconds() : 0),
            description: "When the connector last finished a sync, in Unix time. 0 until its history is imported."
        );
        return schema.WaitAsync(cancellationToken);
    }

    protected override Task WaitForWorkAsync(CancellationToken cancellationToken) =>
        _connectors.Length > 0
            ? Task.CompletedTask
            : poller.WaitAsync("EXISTS (SELECT FROM control.connectors)", cancellationToken);

    protected override async Task RunOnceAsync(CancellationToken cancellationToken) =>
        _connectors = [.. (await store.ListAsync(null, cancellationToken)).Select(ConnectorStatus.Of)];

    IEnumerable<Measurement<long>> Measure(Func<ConnectorStatus, long> value) =>
        _connectors.Select(c => new Measurement<long>(value(c), new("tenant", c.Tenant), new("connector", c.Name)));
}
