using Pipeline.Hosting.Privacy;

namespace Pipeline.Features.Imports.Uploads.Api;

/// <summary>Selects a tenant's work in [From, To).</summary>
/// <param name="UserIds">The ids under which the person may be stored, or null for everyone.</param>
sealed record WorkFilter(
    string Tenant,
    DateTime From,
    DateTime To,
    TimeZoneInfo Zone,
    string[]? UserIds,
    string? ProjectId
);

sealed class WorkQuery
{
    /// <summary>
    /// An SQL array of all user ids that belong to the same person as one of the ids in <c>$4</c>, in the tenant
    /// <c>$1</c>.
    /// </summary>
    internal const string MergedIdsSql = """
        ARRAY(SELECT other.user_id FROM control.people own JOIN control.people other USING (tenant, person_id)
            WHERE own.tenant = $1 AND own.user_id = ANY ($4))
        """;

    [FromQuery(Name = "from"), Description("The start: a date, or an RFC 3339 time.")]
    public string? From { get; init; }

    [FromQuery(Name = "to"), Description("The end: a date, which is included, or an RFC 3339 time, which isn't.")]
    public string? To { get; init; }

    [
        FromQuery(Name = "tz"),
        Description("The IANA time zone for dates, such as Asia/Kathmandu. Default: the team's, or UTC.")
    ]
    public string? Zone { get; init; }

    [FromQuery(Name = "user_id"), Description("Only this person's work.")]
    public string? UserId { get; init; }

    [FromQuery(Name = "project_id"), Description("Only work in this project.")]
    public string? ProjectId { get; init; }

    /// <returns>Null if the parameters are valid.</returns>
    public Problem? Read(string tenant, Pseudonyms pseudonyms, out WorkFilter filter)
    {
        filter = null!;
        if (
            (ReadZone("tz", Zone, out var zone) ?? CheckId("user_id", UserId) ?? CheckId("project_id", ProjectId)) is
            { } invalid
        )
            return invalid;
        if ((From is null ? TimeLimits.Beginning : ReadTime(From, zone, addedDays: 0)) is not { } from)
            return QueryTime.Invalid("from", acceptsDate: true);
        if ((To is null ? TimeLimits.End : ReadTime(To, zone, addedDays: 1)) is not { } to)
            return QueryTime.Invalid("to", acceptsDate: true);
        filter = new(
            tenant,
            from,
            to,
            zone,
            UserId is null ? null : pseudonyms.StoredIds(tenant, UserId),
            ProjectId is null ? null : IdText.Normal(ProjectId)
        );
        return from < to ? null : QueryTime.ReversedRange("invalid_range", from, to);
    }

    public static Problem? CheckId(string name, string? id) =>
        id is null || IdRules.IsValid(IdText.Normal(id))
            ? null
            : Problem.InvalidParameter(name, "must have 1 to 128 characters and no control characters.");

    public static Problem? ReadZone(string name, string? text, out TimeZoneInfo zone)
    {
        zone = TimeZoneInfo.Utc;
        return text is null || ZoneNames.TryFind(text, out zone)
            ? null
            : Problem.InvalidParameter(name, "must be an IANA time zone, such as Europe/Berlin.");
    }

    static DateTime? ReadTime(string text, TimeZoneInfo zone, int addedDays) =>
        DateOnly.TryParseExact(text, "yyyy-MM-dd", CultureInfo.InvariantCulture, DateTimeStyles.None, out var date)
        && date.Year is > 1 and < 9999
            ? Upload.Clamp(TimeBuckets.Begin(date.AddDays(addedDays), zone))
        : Instant.TryParse(text, out var instant) ? Upload.Clamp(instant.Utc)
        : null;
}
