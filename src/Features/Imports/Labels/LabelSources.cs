using System.Collections.Immutable;
using Pipeline.Hosting.Workers;
using Pipeline.Sinks.Postgres.Schema;

namespace Pipeline.Features.Imports.Labels;

/// <summary>
/// Stores which sources have labels turned on, in <c>control.label_sources</c>. An in-memory copy is used while
/// PostgreSQL is unavailable.
/// </summary>
sealed class LabelSources(NpgsqlDataSource database, SchemaReady schema, TimeProvider clock, ILogger<LabelSources> log)
    : PeriodicWorker(clock, log)
{
    /// <summary>How long a webhook waits for a lookup. Label Studio waits one second for the whole response.</summary>
    public static readonly TimeSpan WebhookTimeout = TimeSpan.FromMilliseconds(100);

    static readonly TimeSpan FileTimeout = TimeSpan.FromSeconds(5);

    const string Row = "control.label_sources WHERE tenant = $1 AND source = $2";

    ImmutableHashSet<(string Tenant, string Source)> _copy = [];

    /// <summary>After a failed lookup, webhooks use the copy until PostgreSQL responds again.</summary>
    volatile bool _isUnavailable;

    protected override TimeSpan Interval => TimeSpan.FromSeconds(5);

    protected override string FailureMessage =>
        "Ingest can't read which sources have labels turned on. It uses the last known settings.";

    public async Task<bool> ReadAsync(string tenant, string source, CancellationToken cancellationToken)
    {
        var isOn = await database
            .Command($"SELECT EXISTS (SELECT FROM {Row})", tenant, source)
            .SingleAsync<bool>(cancellationToken);
        Remember(tenant, source, isOn);
        return isOn;
    }

    /// <summary>Returns the last known setting if PostgreSQL doesn't respond in time.</summary>
    public async Task<bool> IsOnAsync(string tenant, string source, bool canWait, CancellationToken cancellationToken)
    {
        try
        {
            if (canWait || !_isUnavailable)
                return await ReadAsync(tenant, source, cancellationToken)
                    .WaitAsync(canWait ? FileTimeout : WebhookTimeout, Clock, cancellationToken);
        }
        catch (Exception e) when (StoreErrors.TryLog(e))
        {
            _isUnavailable = true;
        }
        return _copy.Contains((tenant, source));
    }

    /// <returns>Whether the setting has changed.</returns>
    public async Task<bool> SetAsync(string tenant, string source, bool isOn, CancellationToken cancellationToken)
    {
        var sql = isOn
            ? "INSERT INTO control.label_sources VALUES ($1, $2) ON CONFLICT DO NOTHING"
            : $"DELETE FROM {Row}";
        var rows = await database.Command(sql, tenant, source).RunAsync(cancellationToken);
        Remember(tenant, source, isOn);
        return rows > 0;
    }

    protected override Task PrepareAsync(CancellationToken cancellationToken) => schema.WaitAsync(cancellationToken);

    protected override async Task RunOnceAsync(CancellationToken cancellationToken)
    {
        var before = _copy;
        var rows = await database
            .Command("SELECT tenant, source FROM control.label_sources")
            .ToListAsync<(string, string)>(cancellationToken);
        // Keep the copy if it changed during the query, because that change may be newer than the query's result.
        Interlocked.CompareExchange(ref _copy, [.. rows], before);
        _isUnavailable = false;
    }

    void Remember(string tenant, string source, bool isOn)
    {
        ImmutableInterlocked.Update(ref _copy, copy =>
            isOn ? copy.Add((tenant, source)) : copy.Remove((tenant, source))
        );
        _isUnavailable = false;
    }
}
