using Pipeline.Features.Labels.Agreement;
using Pipeline.Features.People.Team;
using Pipeline.Features.Statistics;
using Pipeline.Features.Statistics.Completeness;
using Pipeline.Features.Statistics.Windows;

namespace Pipeline.Features.Progress.Attention;

/// <summary>What a team lead should look at now.</summary>
static class AttentionEndpoint
{
    public static void MapAttention(this IEndpointRouteBuilder api) =>
        api.MapLazyGet("stats/attention", GetAsync)
            .WithName("GetAttention")
            .WithMetadata(new NeedsArchive())
            .ConfinedBy("project_id")
            .WithSummary("List up to five problems that need a team lead's attention, with their evidence")
            .AsReport<AttentionList>();

    static async Task<Results<JsonHttpResult<AttentionList>, Problem>> GetAsync(
        [FromQuery(Name = "project_id"), Description("Check only this project. Default: all projects.")]
            string? projectId,
        [Description(
            "Check as of this time: an RFC 3339 time that is a multiple of 15 minutes, or a date, which means the end "
                + "of that day. Default, and at most: now."
        )]
            string? to,
        [Description("The IANA time zone for days, such as Asia/Kathmandu. Default: the team's, or UTC.")] string? tz,
        HttpContext http,
        TimeProvider clock,
        AttentionFinder finder,
        AgreementReader agreement,
        MemberReader members,
        MetricsReader metrics,
        CompletenessCheck completeness
    )
    {
        var now = WindowTimes.Now(clock);
        if (IdRules.Check(projectId) is { } invalidId)
            return invalidId;
        if (TimeParameters.ReadZone(tz, out var zone) is { } invalidZone)
            return invalidZone;
        if (TimeParameters.Read(to == "now" ? null : to, "to", now, out var asOf, zone) is { } invalidTime)
            return invalidTime;
        var moment = asOf < now ? asOf : now;
        var scope = CompletenessScope.AsOf(http, projectId, moment) with { SamplesBacklog = true };
        var reasons = await completeness.RunAsync(scope, http.RequestAborted);
        var query = http.PersonQuery(userId: null, projectId) with { Archive = http.Archive() };
        query = await members.ResolveSpellingAsync(query, http.RequestAborted);
        var labels = await agreement.ListVisibleAsync(http, projectId);
        var list = await finder.FindAsync(query, moment, zone, reasons, labels, http.RequestAborted);
        var tasks = await metrics.ReadTaskCompletenessAsync(http.RequestAborted);
        return TypedResults.Json(
            list with
            {
                TasksCompleteFrom = tasks.From,
                TasksCompleteTo = tasks.To,
            },
            ApiJson.Options
        );
    }
}
