using NpgsqlTypes;

namespace Pipeline.Features.People.Calendar;

/// <summary>Table <c>control.calendars</c>. A reader passes its own pool, which may be the replica's.</summary>
static class CalendarTable
{
    const string ReadSql = "SELECT time_zone, working_weekdays, special_days FROM control.calendars WHERE tenant = $1";

    const string WriteSql = """
        INSERT INTO control.calendars (tenant, time_zone, working_weekdays, special_days) VALUES ($1, $2, $3, $4)
        ON CONFLICT (tenant) DO UPDATE SET time_zone = $2, working_weekdays = $3, special_days = $4
        """;

    public static async Task<TeamCalendar> ReadAsync(
        NpgsqlDataSource database,
        string tenant,
        CancellationToken cancellationToken
    ) =>
        await database.Command(ReadSql, tenant).FirstOrDefaultAsync<Row>(cancellationToken) is { } row
            ? new TeamCalendar(
                row.TimeZone,
                row.WorkingWeekdays,
                JsonSerializer.Deserialize<SpecialDays[]>(row.SpecialDays, ApiJson.Options)!
            )
            : TeamCalendar.Empty;

    public static Task WriteAsync(
        NpgsqlDataSource database,
        string tenant,
        TeamCalendar calendar,
        CancellationToken cancellationToken
    ) =>
        database
            .Command(
                WriteSql,
                (tenant, NpgsqlDbType.Text),
                (calendar.TimeZone, NpgsqlDbType.Text),
                (calendar.WorkingWeekdays, NpgsqlDbType.Array | NpgsqlDbType.Text),
                (JsonSerializer.Serialize(calendar.SpecialDays, ApiJson.Options), NpgsqlDbType.Jsonb)
            )
            .RunAsync(cancellationToken);

    sealed record Row(string? TimeZone, string[]? WorkingWeekdays, string SpecialDays);
}
