using Pipeline.Analysis.Transforms;
using Pipeline.Hosting.Privacy;
using Pipeline.Operations.Instances;

namespace Pipeline.Features.Transforms;

/// <summary>
/// Keeps a processor from storing what Ingest would redact, by comparing its settings with those in Ingest's heartbeats.
/// While no Ingest is running, the last result holds.
/// </summary>
sealed class PrivacyCheck(InstanceStore instances, PrivacyRules privacy, TimeProvider clock)
{
    sealed record Result(string? Error, long CheckedAt);

    volatile Result? _last;

    /// <exception cref="TransformUnavailableException">The settings differ, or Ingest's are unknown.</exception>
    public async Task EnsureSameAsIngestAsync(CancellationToken cancellationToken)
    {
        if (_last is not { Error: null } last || clock.GetElapsedTime(last.CheckedAt) > InstanceStore.HeartbeatInterval)
        {
            var ingests = (await instances.ListAsync(cancellationToken)).FindAll(i => i.IsLive && i.Heartbeat.IsIngest);
            var error =
                ingests.Find(i => i.Heartbeat.Privacy != privacy.Digest) is { } other
                    ? $"The privacy settings of this processor differ from those of Ingest {other.Heartbeat.Name}. Give both the same Pipeline:Privacy."
                : ingests.Count > 0 ? null
                : _last is { } earlier ? earlier.Error
                : "No Ingest is running, so its privacy settings are unknown. Start Ingest.";
            _last = last = new(error, clock.GetTimestamp());
        }
        if (last.Error is not null)
            throw new TransformUnavailableException(last.Error);
    }
}
