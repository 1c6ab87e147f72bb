namespace Pipeline.Features.People.Calendar;

/// <summary>Reads and replaces the team's calendar.</summary>
static class CalendarEndpoints
{
    const string Route = "team/calendar";

    const string Example = """
        {"time_zone": "Asia/Shanghai", "working_weekdays": null, "special_days": [{"from": "2027-02-05", "to": "2027-02-12"}]}
        """;

    const int BodyBytesMax = 512 * 1024;

    /// <param name="audited">A group that records changes in the audit log.</param>
    public static void MapCalendar(this IEndpointRouteBuilder audited)
    {
        var leads = audited.MapGroup("").Needs(Scope.Team);
        leads
            .MapLazyGet(Route, GetAsync)
            .WithName("GetCalendar")
            .WithSummary("Get the team's time zone, working weekdays, days off and extra working days")
            .Produces<TeamCalendar>()
            .ProducesProblems(503);
        leads
            .MapLazyPut(Route, PutAsync)
            .WithName("SetCalendar")
            .WithSummary("Replace the team's calendar")
            .Accepts<TeamCalendar>("application/json")
            .Produces<TeamCalendar>()
            .ProducesProblems(400, 413, 415, 503);
    }

    static async Task<JsonHttpResult<TeamCalendar>> GetAsync(HttpContext http, NpgsqlDataSource database) =>
        TypedResults.Json(await CalendarTable.ReadAsync(database, http.Tenant(), http.RequestAborted), ApiJson.Options);

    static async Task<Results<JsonHttpResult<TeamCalendar>, Problem>> PutAsync(
        HttpContext http,
        NpgsqlDataSource database
    )
    {
        var (calendar, malformed) = await JsonBody.ReadAsync<TeamCalendar>(http, Example, BodyBytesMax);
        if ((malformed ?? CalendarRules.Check(ref calendar)) is { } problem)
            return problem;
        // An entry's name is free text, so it could name a person.
        var unnamed = Array.ConvertAll(calendar.SpecialDays, entry => entry with { Name = null });
        AuditBody.RecordJson(http, calendar with { SpecialDays = unnamed });
        await CalendarTable.WriteAsync(database, http.Tenant(), calendar, http.RequestAborted);
        return TypedResults.Json(calendar, ApiJson.Options);
    }
}
