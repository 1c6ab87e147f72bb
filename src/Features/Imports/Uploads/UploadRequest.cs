namespace Pipeline.Features.Imports.Uploads;

/// <summary>Who sends a file or a manual entry, and what it replaces.</summary>
sealed record UploadRequest(string Tenant, string Source)
{
    /// <summary>False for webhooks and streams, which can't be undone one by one.</summary>
    public bool IsListed { get; init; } = true;

    /// <summary>The name of the API key. Empty if authentication is off.</summary>
    public string Sender { get; init; } = "";

    public string? File { get; init; }

    /// <summary>Whether the sender gets the report of <see cref="FileOnlyRunner"/> instead.</summary>
    public bool IsReportWithheld { get; init; }

    public bool CanHaveLabels { get; init; }

    /// <summary>False for exports of Label Studio and CVAT, which are in UTC even when read as tables.</summary>
    public bool UsesTeamZone { get; init; }

    /// <summary>Set only for a manual entry.</summary>
    public string? Reason { get; init; }

    /// <summary>
    /// Whether the replaced uploads are undone after the import, not before. A tool's events must stay stored, or a
    /// later event with a running total would take over their time.
    /// </summary>
    public bool KeepsSharedEvents { get; init; }

    /// <summary>The uploads whose place it takes.</summary>
    public Guid[] Replaces { get; init; } = [];

    /// <summary>The row or the uncounted work whose place a manual entry takes.</summary>
    public Guid? Corrects { get; init; }

    /// <summary>What the first of several successive corrections took the place of.</summary>
    public Guid? Original { get; init; }

    /// <summary>What a preview treats as taken back.</summary>
    public FreedIds Freed { get; init; } = new();

    public CancellationToken ClientDisconnected { get; init; }
}
