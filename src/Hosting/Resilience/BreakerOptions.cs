using System.ComponentModel.DataAnnotations;

namespace Pipeline.Hosting.Resilience;

/// <summary>The circuit breaker settings, which apply to every dependency. Section <c>Pipeline:Breakers</c>.</summary>
sealed class BreakerOptions
{
    public const string Section = "Pipeline:Breakers";

    /// <summary>The share of failed calls within the window that opens a circuit breaker. Default 0.5.</summary>
    [Range(0.01, 1)]
    public double FailureRatio { get; set; } = 0.5;

    /// <summary>With fewer calls than this within the window, a breaker stays closed. Default 4.</summary>
    [Range(2, 10_000)]
    public int CallsMin { get; set; } = 4;

    /// <summary>The time over which a breaker counts calls. Default 5 s.</summary>
    [Range(typeof(TimeSpan), "00:00:00.5", "00:10:00")]
    public TimeSpan Window { get; set; } = TimeSpan.FromSeconds(5);

    /// <summary>
    /// How long a circuit breaker stays open before it allows a test call. Default 2 s: a longer time spares the
    /// server, a shorter one resumes sooner.
    /// </summary>
    [Range(typeof(TimeSpan), "00:00:00.5", "00:10:00")]
    public TimeSpan OpenTime { get; set; } = TimeSpan.FromSeconds(2);
}
