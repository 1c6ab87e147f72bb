namespace Pipeline.Features.Statistics.UserActivity;

/// <summary>One person's work at a glance, across projects.</summary>
static class UserActivityEndpoints
{
    public static void MapUserActivity(this IEndpointRouteBuilder api)
    {
        UserSummaryEndpoint.Map(api);
        TimelineEndpoint.Map(api);
    }
}
