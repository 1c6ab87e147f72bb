using Pipeline.Features.Connectors.Tools;
using Pipeline.Features.Imports;

namespace Pipeline.Features.Connectors;

/// <summary>A row of <c>control.connectors</c>.</summary>
/// <param name="State">A <see cref="SyncState"/> as JSON.</param>
/// <param name="Owner">Null unless a sync holds the lease.</param>
sealed record ConnectorRow(
    string Tenant,
    string Name,
    string Kind,
    string Url,
    long[] Projects,
    string? Organization,
    TimeSpan PollInterval,
    string KeyId,
    byte[]? Token,
    string? Cursor,
    string? State,
    DateTime? LastSyncAt,
    DateTime NextSyncAt,
    long SyncsRequested,
    long SyncsDone,
    int Failures,
    string? ErrorCode,
    string? ErrorDetail,
    Guid? Owner,
    bool IsBehind
)
{
    /// <summary>A connector that is still pulling its history is behind only if that has stalled.</summary>
    public const string Columns = """
        tenant, name, kind, url, projects, organization, poll_interval, key_id, token, cursor, state, last_sync_at,
        next_sync_at, syncs_requested, syncs_done, failures, error_code, error_detail,
        CASE WHEN lease_until > clock_timestamp() THEN owner END AS owner,
        coalesce(last_sync_at, progressed_at, created_at)
            < clock_timestamp() - greatest(poll_interval * 3, interval '15 minutes') AS is_behind
        """;

    public ConnectorDefinition ToDefinition() => new(Tenant, Name, Kind, Url, Projects, Organization, PollInterval);

    public SyncState ReadState() =>
        State is null ? new SyncState() : JsonSerializer.Deserialize<SyncState>(State, ApiJson.Options)!;
}

/// <summary>What the syncs of a connector have found. It is stored as JSON, so later releases must be able to read it.</summary>
sealed class SyncState
{
    /// <summary>When the credentials were last checked.</summary>
    public DateTimeOffset CheckedAt { get; set; }

    public string? ToolVersion { get; set; }

    public bool OwnWorkOnly { get; set; }

    /// <summary>Null between syncs, unless the last one failed.</summary>
    public SyncProgress? Progress { get; set; }

    public ConnectorCounts Counts { get; set; } = new();

    /// <summary>Those of the last sync.</summary>
    public IReadOnlyList<ImportWarning> Warnings { get; set; } = [];

    public ImportRejection? LastRejection { get; set; }

    /// <summary>The last comparison of each project's tasks, by the tool's project id.</summary>
    public Dictionary<string, Comparison> Comparisons { get; set; } = [];
}

/// <summary>The counts of both sides. While they stay the same, another comparison would find nothing new.</summary>
sealed record Comparison(
    long? ToolTasks,
    long? ToolToDo,
    Features.Connectors.Syncing.TaskCounts Ours,
    DateTimeOffset At
);

/// <param name="Phase"><c>pulling</c>, <c>storing</c> (waiting for the processors) or <c>comparing</c>.</param>
/// <param name="Unit">What <paramref name="Done"/> and <paramref name="Total"/> count.</param>
sealed record SyncProgress(string Phase, long Done, long Total, string Unit)
{
    public static SyncProgress Pulling(PullProgress pulled) => new("pulling", pulled.Done, pulled.Total, pulled.Unit);
}

/// <param name="Projects">The projects that are pulled.</param>
/// <param name="Tasks">Their tasks in Pipeline after the last sync.</param>
/// <param name="ToDo">Those of the tasks that are still to do.</param>
/// <param name="Events">The events that were published since the pull of the history began.</param>
/// <param name="Rejected">The invalid items since then. An item that is read again counts again.</param>
/// <param name="Requests">The requests to the tool in the last sync.</param>
sealed record ConnectorCounts(
    int Projects = 0,
    long Tasks = 0,
    long ToDo = 0,
    long Events = 0,
    long Rejected = 0,
    int Requests = 0
);
