namespace Pipeline.Features.Imports.Spreadsheets;

/// <summary>Where a table's time zone comes from.</summary>
enum ZoneSource
{
    /// <summary>Neither the request nor the team has a zone, so it is UTC.</summary>
    None,
    Request,
    Team,

    /// <summary>The team's zone can't be read, so only times with an offset can be imported.</summary>
    Unreadable,
}
