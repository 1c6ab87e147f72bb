namespace Pipeline.Features.People.Calendar;

/// <summary>
/// Looks up a tenant's default time zone. While PostgreSQL is unavailable, it uses the zones that it read last, because
/// signing in and the performance series must keep working.
/// </summary>
sealed class TeamZones(NpgsqlDataSource database)
{
    const string Sql = "SELECT tenant, time_zone FROM control.calendars WHERE time_zone IS NOT NULL";

    static readonly TimeSpan ReadTimeout = TimeSpan.FromSeconds(3);

    volatile Dictionary<string, string> _lastRead = [];

    /// <returns>Null if the tenant hasn't set a zone.</returns>
    public async Task<string?> FindAsync(string tenant, CancellationToken cancellationToken)
    {
        try
        {
            return await ReadAsync(tenant, cancellationToken).WaitAsync(ReadTimeout, cancellationToken);
        }
        catch (Exception e) when (StoreErrors.TryLog(e))
        {
            // An endpoint that needs PostgreSQL reports the outage itself.
            return _lastRead.GetValueOrDefault(tenant);
        }
    }

    /// <summary>
    /// Reads the zone without falling back to a cached value. Use this if the zone determines which work is removed.
    /// </summary>
    public async Task<string?> ReadAsync(string tenant, CancellationToken cancellationToken)
    {
        var zones = (await database.Command(Sql).ToListAsync<(string, string)>(cancellationToken)).ToDictionary();
        _lastRead = zones;
        return zones.GetValueOrDefault(tenant);
    }
}
