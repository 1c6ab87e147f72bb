using System.ComponentModel.DataAnnotations;

namespace Pipeline.Processors.DeadLetters;

/// <summary>
/// The thresholds at which a tenant's dead letters count as a flood, which health and metrics report. Section
/// <c>Pipeline:DeadLetterQuota</c>.
/// </summary>
sealed class DeadLetterQuotaOptions
{
    public const string Section = "Pipeline:DeadLetterQuota";

    /// <summary>
    /// The sliding window in which dead letters are counted. A flood is reported for this long after it was last seen.
    /// Default 60 s.
    /// </summary>
    [Range(typeof(TimeSpan), "00:00:01", "01:00:00")]
    public TimeSpan Window { get; set; } = TimeSpan.FromSeconds(60);

    /// <summary>
    /// The minimum number of dead letters in the window for a flood. Each process counts separately. Default 1,000.
    /// </summary>
    [Range(1, 1_000_000_000)]
    public long DeadLettersMin { get; set; } = 1000;

    /// <summary>
    /// The minimum fraction of a tenant's records that must be dead letters for a flood. Default 0.5, because many dead
    /// letters can still be a small fraction for a large tenant.
    /// </summary>
    [Range(0.001, 1)]
    public double Ratio { get; set; } = 0.5;

    /// <summary>
    /// The maximum number of tenants that are tracked. Beyond it, the least recently active one is dropped. Default
    /// 1,000.
    /// </summary>
    [Range(1, 100_000)]
    public int TenantsMax { get; set; } = 1000;
}
