using Pipeline.Features.People.Calendar;

namespace Pipeline.Features.Imports.Spreadsheets.History;

/// <summary>Gives the team's time zone to a table that is sent without <c>time_zone</c>.</summary>
sealed class DefaultZones(TeamZones teams)
{
    /// <returns>The mapping with the team's zone, unless the request has a zone or the team has none.</returns>
    public async Task<TableMapping> ApplyAsync(TableMapping mapping, string tenant, CancellationToken cancellationToken)
    {
        try
        {
            if (
                mapping.ZoneSource != ZoneSource.None
                || await teams.ReadAsync(tenant, cancellationToken) is not { } name
            )
                return mapping;
            if (ZoneNames.TryFind(name, out var zone))
                return mapping.With(zone, ZoneSource.Team);
        }
        catch (Exception e) when (StoreErrors.TryLog(e))
        {
            // Continue with an unreadable zone. The import then fails only if the table has a time without an offset.
        }
        return mapping.With(TimeZoneInfo.Utc, ZoneSource.Unreadable);
    }
}
