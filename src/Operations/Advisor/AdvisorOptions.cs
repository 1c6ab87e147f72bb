using System.Text.RegularExpressions;

namespace Pipeline.Operations.Advisor;

/// <summary>Performance snapshots, advice and auto-tuning. Section <c>Pipeline:Advisor</c>.</summary>
sealed class AdvisorOptions : IValidatableObject
{
    public const string Section = "Pipeline:Advisor";

    /// <summary>Whether this process stores snapshots. Auto-tuning needs them too. Default true.</summary>
    public bool Snapshots { get; set; } = true;

    /// <summary>How often this process takes a snapshot. Default 1 min.</summary>
    [Range(typeof(TimeSpan), "00:00:01", "00:15:00")]
    public TimeSpan SnapshotInterval { get; set; } = TimeSpan.FromMinutes(1);

    /// <summary>
    /// How long snapshots and tuning steps are kept. The shortest value of any process applies. Default 90 days.
    /// </summary>
    [Range(typeof(TimeSpan), "1.00:00:00", "3650.00:00:00")]
    public TimeSpan KeepFor { get; set; } = TimeSpan.FromDays(90);

    /// <summary>
    /// How large the database may become, in bytes. PostgreSQL doesn't report its free disk space, so the advisor
    /// needs this to forecast when it runs out. Default none.
    /// </summary>
    [Range(1024L * 1024, 1L << 60)]
    public long? PostgresDiskBytes { get; set; }

    /// <summary>
    /// Whether a processor that is behind tries other values of <c>BatchEventsMax</c>, <c>BatchLinger</c> and
    /// <c>ConcurrentBatchesMax</c>, and keeps those that raise its throughput until it exits. Default false.
    /// </summary>
    public bool AutoTune { get; set; }

    /// <summary>The auto-tuner doesn't raise <c>BatchEventsMax</c> above this. Default 5,000.</summary>
    [Range(1, 50_000)]
    public int AutoTuneBatchEventsMax { get; set; } = 5000;

    /// <summary>The auto-tuner doesn't raise <c>ConcurrentBatchesMax</c> above this. Default 12.</summary>
    [Range(1, 64)]
    public int AutoTuneConcurrencyMax { get; set; } = 12;

    /// <summary>
    /// Where processors send the findings of the advisor and of scheduled analyses, such as
    /// <c>http://alertmanager:9093</c>. It may include a user and a password. For a cluster, list every
    /// Alertmanager, separated by commas. Default none, which sends no alerts.
    /// </summary>
    public string? AlertmanagerUrl { get; set; }

    /// <summary>
    /// The address at which people open Grafana, such as <c>https://grafana.example.com</c>. Alerts of scheduled
    /// analyses link to their charts there. Default none, which gives only a chart's path.
    /// </summary>
    public string? GrafanaUrl { get; set; }

    /// <summary>
    /// Whether anomalies of individual people are sent too. Those alerts contain user ids, which an erasure can't
    /// remove from Alertmanager or its notifications. Default false.
    /// </summary>
    public bool AlertOnUsers { get; set; }

    public IEnumerable<ValidationResult> Validate(ValidationContext validationContext)
    {
        // The value isn't shown, because it may contain a password.
        if (ParseUrls(AlertmanagerUrl) is null)
            yield return new ValidationResult(
                "Expected an http or https URL without a query, such as http://alertmanager:9093, or several separated by commas. Percent-encode special characters in a password.",
                [nameof(AlertmanagerUrl)]
            );
        if (ParseUrls(GrafanaUrl) is not ([] or [{ UserInfo: "" }]))
            yield return new ValidationResult(
                "Expected one http or https URL without a user or a query, such as https://grafana.example.com.",
                [nameof(GrafanaUrl)]
            );
    }

    /// <returns>The URLs of a comma-separated list, or null if one is invalid.</returns>
    public static List<Uri>? ParseUrls(string? text)
    {
        // A comma that no scheme follows is part of a password or a path.
        var parts = string.IsNullOrEmpty(text) ? [] : Regex.Split(text, @",(?=\s*\w+://)");
        var urls = parts.Select(ParseUrl).OfType<Uri>().ToList();
        return urls.Count == parts.Length ? urls : null;
    }

    /// <returns>The URL with a slash at its end, or null if it is invalid.</returns>
    static Uri? ParseUrl(string text) =>
        Uri.TryCreate(text.Trim().TrimEnd('/') + "/", UriKind.Absolute, out var url)
        && url is { Scheme: "http" or "https", Query: "", Fragment: "", Port: > 0 }
        // An unescaped slash in a password would make its start the port, which errors show.
        && !url.AbsolutePath.Contains('@')
            ? url
            : null;
}
