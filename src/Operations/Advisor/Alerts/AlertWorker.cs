using Pipeline.Hosting;
using Pipeline.Hosting.Workers;
using Pipeline.Sinks.Postgres.Schema;

namespace Pipeline.Operations.Advisor.Alerts;

/// <summary>
/// Sends all current findings in each interval. An alert resolves when no process sends it anymore. Every processor
/// may run this, because they all derive the same labels from the database.
/// </summary>
sealed class AlertWorker(
    NpgsqlDataSource database,
    AdvisorOptions options,
    SchemaReady schema,
    TimeProvider clock,
    ILogger<AlertWorker> log
) : PeriodicWorker(clock, log), IUpkeep
{
    readonly AdviceReader _advice = new(database, options);
    readonly AnomalyAlerts _anomalies = new(database, options);
    readonly Uri? _url = AlertmanagerClient.ParseUrl(options.AlertmanagerUrl);

    protected override TimeSpan Interval => options.SnapshotInterval;

    protected override string FailureMessage =>
        $"Alerts could not be sent to {AdvisorOptions.Section}:{nameof(options.AlertmanagerUrl)} and will be retried.";

    /// <summary>How long a bottleneck must last, and how long an alert survives failed or missed runs.</summary>
    TimeSpan Delay => 5 * Interval;

    protected override Task PrepareAsync(CancellationToken cancellationToken) =>
        _url is null
            ? Task.Delay(Timeout.InfiniteTimeSpan, Clock, cancellationToken)
            : schema.WaitAsync(cancellationToken);

    protected override async Task RunOnceAsync(CancellationToken cancellationToken)
    {
        var advice = await _advice.ReadAsync(null, cancellationToken);
        var earlier = advice.Bottleneck is null ? null : await _advice.ReadAsync(advice.At - Delay, cancellationToken);
        var anomalies = await _anomalies.ReadAsync(cancellationToken);
        var now = Clock.GetUtcNow();
        // An empty list is sent too, so that a wrong URL is logged before an alert depends on it.
        using var alertmanager = new AlertmanagerClient(_url!);
        await alertmanager.PostAsync(
            [.. AdviceAlerts.Of(advice, wasLimited: earlier?.Bottleneck is not null), .. anomalies],
            now,
            now + Delay,
            cancellationToken
        );
    }
}
