using System.Text.Json.Serialization;

namespace Pipeline.Features.Statistics.Completeness;

/// <summary>A reason why a response may lack work.</summary>
/// <remarks>
/// Every reader sees the texts, so they are fixed and name no tenant, topic or server error. Only
/// operators also get the error of a failing undo.
/// </remarks>
/// <param name="Code">A stable code.</param>
/// <param name="Detail">What is missing and what to do.</param>
/// <param name="Count">The number of dead letters, submissions, rows or durations. Null for other reasons.</param>
sealed record IncompleteReason(string Code, string Detail, long? Count = null)
{
    static readonly Dictionary<string, IncompleteReason> ByCode = [];

    public static readonly IncompleteReason PeriodNotOver = Define(
            "period_not_over",
            "The period isn't over, so more work may be added."
        ),
        EventsWaiting = Define(
            "events_waiting",
            "Some events have arrived but aren't stored yet. Check again in a few minutes."
        ),
        PartitionStopped = Define(
            "partition_stopped",
            "Pipeline has stopped storing some events. An operator needs to run pipeline doctor."
        ),
        BacklogUnknown = Define(
            "backlog_unknown",
            "Pipeline can't tell whether events are waiting. If this lasts, an operator needs to run pipeline doctor."
        ),
        ConnectorBehind = Define(
            "connector_behind",
            "A connected tool hasn't delivered all of its work yet. Check its connector."
        ),
        ConnectorOwnWorkOnly = Define(
            "connector_own_work_only",
            "A connector's account sees only its own work. Connect the tool with an administrator's token."
        ),
        TasksBehind = Define(
            "tasks_behind",
            "Task counts or times are still being computed. Check again in a few minutes."
        ),
        TasksExpired = Define(
            "tasks_expired",
            "Retention removed events of this period before their tasks were counted. Hours are not affected."
        ),
        OpenIncident = Define(
            "unacknowledged_incident",
            "Kafka lost records, so some accepted events may be missing. An operator can tell which period to send again."
        ),
        EventsCompacted = Define(
            "events_compacted",
            "Kafka may have removed events from a compacted topic before they were stored. An operator needs to run pipeline doctor."
        ),
        EventsDropped = Define(
            "events_dropped",
            "A traffic rule dropped events that may count here. An operator can tell what it matched."
        ),
        OpenDeadLetters = Define(
            "open_dead_letters",
            "Some events that may count here couldn't be stored. An operator can redrive or discard these dead letters."
        ),
        UncountedWork = Define(
            "uncounted_work",
            "Some imported rows that may belong here don't count. A team lead can correct or dismiss them."
        ),
        DurationOutliers = Define(
            "duration_outliers",
            "Some durations are above the limit, so their time isn't paid. An operator can raise the limit and replay, or a team lead can dismiss them."
        ),
        PaidTwice = Define(
            "paid_twice",
            "Some entries pay long durations whose time now counts without them. A team lead can undo these entries."
        ),
        ImportUnfinished = Define(
            "import_unfinished",
            "An import or a correction hasn't finished. If it has stopped, a team lead can send it again or undo it."
        ),
        UndoInProgress = Define(
            "undo_in_progress",
            "An import is being undone, so some of its work may still be counted. Check again in a few minutes."
        ),
        ErasureInProgress = Define(
            "erasure_in_progress",
            "A person's data is being erased, so adjustments may be wrong. Check again in a few minutes."
        ),
        EventsExpired = Define("events_expired", "Retention has removed the oldest events of this period."),
        EventsUnbuilt = Define(
            "events_unbuilt",
            "After the upgrade, Pipeline is still preparing the events of this period for queries. Check again in a few minutes."
        ),
        TextsHidden = Define(
            "texts_hidden",
            "Some texts are hidden, because they may hold what people typed. An operator can open a field with PUT ops/event-texts?type=TYPE&field=data.FIELD."
        ),
        InteractionsHidden = Define(
            "interactions_hidden",
            "Some interactions match too, but only operators can list single interactions."
        ),
        TooManyFields = Define(
            "too_many_fields",
            "Some events have too many nested fields. The fields beyond the limit count as missing."
        ),
        AwaitingReview = Define(
            "awaiting_review",
            "Some submissions have no verdict yet. Once accepted, they count for this period."
        );

    /// <summary>
    /// For dead letters, the number of all the tenant's events. Omitted for keys bound to a user or project.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public long? Total { get; init; }

    /// <summary>
    /// For dead letters, whether they are at most 25, and at most 1% of the project's or tenant's events.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public bool? IsMinor { get; init; }

    /// <summary>Whether <see cref="OldWork"/> may be on its way, so that its absence says nothing about the team.</summary>
    internal bool MayHideOldWork { get; init; }

    /// <summary>The hours that don't count, for outliers.</summary>
    internal double Hours { get; init; }

    /// <returns>Null for a code of a later release.</returns>
    public static IncompleteReason? Find(string code) => ByCode.GetValueOrDefault(code);

    static IncompleteReason Define(string code, string detail) => ByCode[code] = new(code, detail);
}
