using Pipeline.Hosting.Settings;

namespace Pipeline.Ingest.Limits;

static class LimitServices
{
    public static void AddLimits(this IServiceCollection services)
    {
        services
            .AddArea<LimitOptions>(LimitOptions.Section)
            .Validate<IConfiguration>(
                (limits, settings) =>
                    AccessServices.AsksForKeys(settings)
                    || (limits.EventsPerSecond ?? limits.BytesPerSecond ?? limits.AnalysesPerMinute) is null,
                $"{LimitOptions.Section}: limits apply per API key, so they need {AuthOptions.Section}:{nameof(AuthOptions.Mode)}=Keys."
            );
        services.AddSingleton<KeyRateLimiter>().AddSingleton<TenantByteLimiter>();
    }
}
