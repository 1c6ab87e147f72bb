namespace Pipeline.Features.Alerts.Sending;

/// <summary>A finding that holds now. Each name has a section in <c>docs/alerts.md</c>.</summary>
/// <param name="Labels">
/// They identify the alert, so they must not contain measurements or process ids. Null values are left out.
/// </param>
sealed record Alert(string Name, string Summary, string Description, params (string Name, string? Value)[] Labels)
{
    /// <summary>Equal for alerts that Alertmanager treats as one.</summary>
    public string Identity => string.Join('\0', Labels.Select(label => label.Value).Prepend(Name));

    /// <summary>The chart that shows the finding, if there is one.</summary>
    public string? DashboardUrl { get; init; }
}
