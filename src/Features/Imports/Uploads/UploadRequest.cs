using Pipeline.Features.Imports.Uploads.Rows;

namespace Pipeline.Features.Imports.Uploads;

/// <summary>Who sends a file or a manual entry, and what it replaces.</summary>
sealed record UploadRequest(string Tenant, string Source)
{
    /// <summary>False for webhooks and streams, which can't be undone one by one.</summary>
    public bool IsListed { get; init; } = true;

    /// <summary>The name of the API key. Empty if authentication is off.</summary>
    public string Sender { get; init; } = "";

    public string? File { get; init; }

    /// <summary>
    /// Whether the sender may not see stored data, and gets the report of <see cref="FileOnlyRunner"/> instead of this
    /// import's.
    /// </summary>
    public bool IsReportWithheld { get; init; }

    /// <summary>Null unless a lead sends a table.</summary>
    public ChosenSettings? Settings { get; init; }

    public bool CanHaveLabels { get; init; }

    /// <summary>False for exports of Label Studio and CVAT, which are in UTC even when read as tables.</summary>
    public bool UsesTeamZone { get; init; }

    /// <summary>Whether it must not be imported without a comparison, as a table must not.</summary>
    public bool NeedsComparison { get; init; }

    /// <summary>Whether the installation lets a lead replace imports and settle rows.</summary>
    public bool CanBeCorrected { get; init; } = true;

    /// <summary>Whether the sender accepts the conflicts with the uploads that this one doesn't replace.</summary>
    public bool KeepsBoth { get; init; }

    /// <summary>The doubtful rows that counted in the replaced uploads. See <see cref="RowReview.Passed"/>.</summary>
    public Dictionary<Guid, RowFacts> Passed { get; init; } = [];

    /// <summary>The upload whose held rows this one counts.</summary>
    public Guid? Parent { get; init; }

    /// <summary>Whether a lead entered or counted the work, so that there is no file.</summary>
    public bool IsByHand => Reason is not null || Parent is not null;

    /// <summary>Set only for a manual entry.</summary>
    public string? Reason { get; init; }

    /// <summary>
    /// Whether the replaced uploads are undone after the import instead of before it. A tool's events must stay stored
    /// throughout. If one were removed, its time would be credited to the next event with a running total for the same
    /// object.
    /// </summary>
    public bool KeepsSharedEvents { get; init; }

    /// <summary>The uploads that this one replaces.</summary>
    public Guid[] Replaces { get; init; } = [];

    /// <summary>For a manual entry, the row that it corrects or the uncounted work that it resolves.</summary>
    public Guid? Corrects { get; init; }

    /// <summary>In a chain of corrections, the row or uncounted work that the first one replaced.</summary>
    public Guid? Original { get; init; }

    /// <summary>The ids that a preview treats as already taken back.</summary>
    public FreedIds Freed { get; init; } = new();

    public CancellationToken ClientDisconnected { get; init; }
}
