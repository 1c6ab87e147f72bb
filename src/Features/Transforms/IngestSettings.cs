using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Pipeline.Analysis.Transforms;
using Pipeline.Hosting.Privacy;
using Pipeline.Operations.Instances;

namespace Pipeline.Features.Transforms;

/// <summary>
/// Keeps a processor from storing what Ingest would redact, by comparing its settings with those in Ingest's heartbeats.
/// While no Ingest is running, the last ones hold.
/// </summary>
/// <param name="services">A processor that runs no transform needs no valid privacy settings, so they are read late.</param>
sealed class IngestSettings(InstanceStore instances, IServiceProvider services, TimeProvider clock)
{
    sealed record Reading(List<Heartbeat> Ingests, long At);

    volatile Reading _last = new([], 0);

    /// <returns>The rules that both share, and the topic that Ingest writes to.</returns>
    /// <exception cref="TransformUnavailableException">The privacy settings differ, or Ingest's are unknown.</exception>
    public async Task<(PrivacyRules Privacy, string EventsTopic)> ReadAsync(CancellationToken cancellationToken)
    {
        var (privacy, (ingests, at)) = (GetOwnRules(), _last);
        bool Differs(Heartbeat ingest) => ingest.Privacy != privacy.Digest;
        if (ingests.Count == 0 || ingests.Exists(Differs) || clock.GetElapsedTime(at) > InstanceStore.HeartbeatInterval)
        {
            var live = (await instances.ListAsync(cancellationToken)).FindAll(i => i.IsLive && i.Heartbeat.IsIngest);
            _last = new(ingests = live.Count > 0 ? live.ConvertAll(i => i.Heartbeat) : ingests, clock.GetTimestamp());
        }
        if (ingests.Count == 0)
            throw new TransformUnavailableException(
                "No Ingest is running, so its privacy settings are unknown. Start Ingest."
            );
        if (ingests.Find(Differs) is { } other)
            throw new TransformUnavailableException(
                $"The privacy settings of this processor differ from those of Ingest {other.Name}. Give both the same Pipeline:Privacy."
            );
        return (privacy, ingests.Select(i => i.EventsTopic!).Min(StringComparer.Ordinal)!);
    }

    PrivacyRules GetOwnRules()
    {
        try
        {
            return services.GetRequiredService<PrivacyRules>();
        }
        catch (OptionsValidationException e)
        {
            throw new TransformUnavailableException($"Transforms need the privacy settings of Ingest. {e.Message}");
        }
    }
}
