namespace Pipeline.Features.Connectors.LabelStudio;

/// <summary>It is stored as JSON, so later releases must be able to read it.</summary>
sealed class LabelStudioCursor
{
    public Dictionary<string, ProjectCursor> Projects { get; init; } = [];

    /// <summary>By Pipeline's clock.</summary>
    public DateTimeOffset UsersReadAt { get; set; }
}

/// <summary>Times of tasks are Label Studio's, and are never compared with Pipeline's clock.</summary>
sealed class ProjectCursor
{
    /// <summary>Every change up to this <c>updated_at</c> has been pulled. It trails <see cref="Newest"/> for a while.</summary>
    public DateTimeOffset Since { get; set; } = LabelStudioApi.Beginning;

    /// <summary>The latest <c>updated_at</c> when the last pass began.</summary>
    public DateTimeOffset Newest { get; set; } = LabelStudioApi.Beginning;

    /// <summary>When <see cref="Newest"/> last changed, by Pipeline's clock.</summary>
    public DateTimeOffset NewestSeenAt { get; set; }

    /// <summary>When the project was last up to date, by Pipeline's clock. Null until its history is pulled.</summary>
    public DateTimeOffset? PolledAt { get; set; }

    /// <summary>The project's counts before that poll.</summary>
    public string? Counts { get; set; }

    public TaskPageSize PageSize { get; init; } = new();

    /// <summary>The pass that is in progress.</summary>
    public PagedPass? Pass { get; set; }
}

/// <summary>A read of more than one page of changes.</summary>
/// <param name="NextSince">The value of <see cref="ProjectCursor.Since"/> after the last page.</param>
/// <param name="Done">The number of tasks up to <paramref name="AfterId"/>.</param>
sealed record PagedPass(DateTimeOffset NextSince, long AfterId, long Done);
