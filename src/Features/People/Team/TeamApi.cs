namespace Pipeline.Features.People.Team;

/// <summary>What a lead decides about people and projects. See docs/team.md.</summary>
static class TeamApi
{
    public static IServiceCollection AddTeam(this IServiceCollection services) =>
        services
            .AddOnQueryPool<StoredIds>()
            .AddOnQueryPool<PeopleStore>()
            .AddSingleton<MergeStore>()
            .AddSingleton<IMergedIds, MergedIds>();

    public static void MapTeam(this IEndpointRouteBuilder audited)
    {
        var team = audited.MapGroup("team").Needs(Scope.Team);
        ProfileEndpoints.Map(team);
        MergeEndpoints.Map(team);
        ArchivedProjectEndpoints.Map(team);
    }
}
