namespace Pipeline.Features.Mirror;

/// <summary>The routes from which <c>pipeline mirror</c> and other loaders copy the stored events.</summary>
static class MirrorFeature
{
    public static void AddMirror(this IServiceCollection services) =>
        services.AddOnQueryPool<MirrorDays>().AddOnQueryPool<DayReader>().AddSingleton<MirrorEndpoints>();

    public static void MapMirror(this FeatureRoutes routes)
    {
        if (routes.ServesOperators)
            routes.Services.GetRequiredService<MirrorEndpoints>().Map(routes.Audited);
    }
}
