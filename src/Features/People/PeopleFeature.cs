using Pipeline.Analysis;
using Pipeline.Features.People.Calendar;
using Pipeline.Features.People.Invitations;
using Pipeline.Features.People.Names;
using Pipeline.Features.People.Team;
using Pipeline.Operations;

namespace Pipeline.Features.People;

/// <summary>Names, merges, teams, the calendar and invitations. See docs/team/people.md.</summary>
static class PeopleFeature
{
    public static void AddPeople(this IServiceCollection services)
    {
        services
            .AddOnQueryPool<StoredIds>()
            .AddOnQueryPool<PeopleStore>()
            .AddSingleton<MergeStore>()
            .AddSingleton<IMergedIds, MergedIds>();
        services.AddOnQueryPool<NameStore>().AddSingleton<VisibleNames>();
        services.AddSingleton<TeamZones>();
        services.AddOnQueryPool<InvitationStore>().AddOnQueryPool<Invitees>();
        // This one uses the main pool, so that an erasure doesn't wait behind slow reports.
        services.AddSingleton<IPeopleDirectory, Invitees>();
    }

    /// <summary>Lets analyses and schedules count a merged person as one.</summary>
    public static void AddPersonMerges(this IServiceCollection services) =>
        services.AddSingleton<IPersonMerges, PersonMerges>();

    public static void MapPeople(this FeatureRoutes routes)
    {
        routes.Reports.MapNames();
        if (routes.ServesOperators)
            routes.Api.MapChangeGroup().MapNaming();
        if (!routes.ServesLeads)
            return;
        var team = routes.Audited.MapGroup("team").Needs(Scope.Team);
        ProfileEndpoints.Map(team);
        MergeEndpoints.Map(team);
        ArchivedProjectEndpoints.Map(team);
        routes.Audited.MapCalendar();
        // Without keys, anyone could create a key that becomes valid when keys are turned on.
        if (routes.Services.GetRequiredService<AuthOptions>().IsOn)
        {
            routes.Audited.MapGrants();
            routes.Api.MapGroup("").CheckQuery().MapRedemption();
        }
    }
}
