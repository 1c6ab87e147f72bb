using Pipeline.Features.Connectors.Tools;
using Pipeline.Features.Imports;

namespace Pipeline.Features.Connectors.Api;

/// <summary>A connector as the API, the metrics and <c>pipeline doctor</c> see it.</summary>
/// <param name="Projects">Empty for all projects.</param>
/// <param name="Origin"><c>api</c> or <c>configuration</c>.</param>
/// <param name="State"><c>failing</c>, <c>syncing</c>, <c>waiting</c> for a requested sync, <c>behind</c> or <c>ok</c>.</param>
/// <param name="IsSyncPending">Whether a requested sync, or the first one, has yet to end.</param>
/// <param name="LastSyncAt">The end of the last successful sync. Null until the history is imported.</param>
/// <param name="Error">Why the last sync failed.</param>
sealed record ConnectorStatus(
    string Name,
    string Tenant,
    string Kind,
    string Url,
    IReadOnlyList<long> Projects,
    string? Organization,
    long IntervalS,
    string Origin,
    string State,
    bool IsSyncPending,
    bool IsBehind,
    bool OwnWorkOnly,
    string? ToolVersion,
    SyncProgress? Progress,
    DateTime? LastSyncAt,
    DateTime NextSyncAt,
    ConnectorCounts Counts,
    IReadOnlyList<ImportWarning> Warnings,
    ConnectorError? Error
)
{
    public const string OwnWorkOnlyReason = "own_work_only";

    internal static ConnectorStatus Of(ConnectorRow row)
    {
        var state = row.ReadState();
        var isPending = row.SyncsDone < row.SyncsRequested;
        List<ImportWarning> warnings = [.. state.Warnings];
        if (state.OwnWorkOnly && !warnings.Exists(w => w.Reason == OwnWorkOnlyReason))
            warnings.Insert(0, OwnWorkOnlyWarning);
        if (state.LastRejection is { } last)
            warnings.Add(
                new(
                    "items_rejected",
                    $"Some items were rejected, most recently {last.Where}: {last.Detail} "
                        + $"After fixing the cause, run pipeline connect sync {row.Name} --full."
                )
            );
        return new(
            row.Name,
            row.Tenant,
            row.Kind,
            row.Url,
            row.Projects,
            row.Organization,
            (long)row.PollInterval.TotalSeconds,
            row.Token is null ? "configuration" : "api",
            row.ErrorCode is not null ? "failing"
                : row.Owner is not null ? "syncing"
                : isPending ? "waiting"
                : row.IsBehind ? "behind"
                : "ok",
            isPending,
            row.IsBehind,
            state.OwnWorkOnly,
            state.ToolVersion,
            state.Progress,
            row.LastSyncAt,
            row.NextSyncAt,
            state.Counts,
            warnings,
            row.ErrorCode is null ? null : new ConnectorError(row.ErrorCode, row.ErrorDetail!)
        );
    }

    internal static ImportWarning OwnWorkOnlyWarning { get; } =
        new(
            OwnWorkOnlyReason,
            "The account sees only its own work, so other people's work is missing. Use the token of an "
                + "administrator, or of an owner or maintainer of the organization."
        );
}

/// <param name="Code">A stable error code.</param>
sealed record ConnectorError(string Code, string Detail);

sealed record ConnectorList(IReadOnlyList<ConnectorStatus> Connectors);

/// <summary>What the credentials can see.</summary>
/// <param name="Connector">Null in a dry run.</param>
sealed record ConnectorCheck(
    ToolAccount Account,
    IReadOnlyList<ToolProject> Projects,
    IReadOnlyList<ImportWarning> Warnings,
    ConnectorStatus? Connector
);
