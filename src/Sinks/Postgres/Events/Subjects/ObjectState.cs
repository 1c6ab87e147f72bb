using Pipeline.Sinks.Postgres.Events.Aggregates;

namespace Pipeline.Sinks.Postgres.Events.Subjects;

/// <summary>
/// The state of one annotated object for the metrics: its first create, complete, delete and save events, and the time
/// of its last change. The state doesn't depend on the order in which events arrive.
/// </summary>
sealed class ObjectState
{
    public FirstEvent? Created { get; set; }
    public FirstEvent? Completed { get; set; }
    public FirstEvent? Deleted { get; set; }
    public FirstEvent? Saved { get; set; }

    /// <summary>The time of the latest update, modify or delete by any user, whether or not it succeeded.</summary>
    public long? ChangedUs { get; set; }

    public bool IsEmpty =>
        Created is null && Completed is null && Deleted is null && Saved is null && ChangedUs is null;

    /// <summary>Returns whether the event affects the state of its object.</summary>
    public static bool IsAffectedBy(EventRow row) =>
        row.ObjectId is not null
        && (
            IsChange(row.Action)
            // A system user's create, complete or save isn't counted as work, but its changes and deletes still apply.
            || (
                row.Success
                && row.CountsAsActiveTime
                && row.Action is EventAction.Create or EventAction.Complete or EventAction.Save
            )
        );

    static bool IsChange(EventAction action) =>
        action is EventAction.Update or EventAction.Modify or EventAction.Delete;

    public void Add(EventRow row)
    {
        if (IsChange(row.Action))
            ChangedUs = Math.Max(ChangedUs ?? long.MinValue, row.OccurredAtUs);
        if (!row.Success)
            return;
        switch (row.Action)
        {
            case EventAction.Create:
                Created = FirstEvent.Earliest(Created, row);
                Completed = FirstEvent.Earliest(Completed, row);
                break;
            case EventAction.Complete:
                Completed = FirstEvent.Earliest(Completed, row);
                break;
            case EventAction.Save:
                Saved = FirstEvent.Earliest(Saved, row);
                break;
            case EventAction.Delete:
                Deleted = FirstEvent.Earliest(Deleted, row);
                break;
        }
    }

    /// <summary>
    /// Adds this state's counts to the buckets if <paramref name="sign"/> is 1, or subtracts them if it is -1.
    /// </summary>
    public void AddCounts(SubjectKey key, ActivityBuckets buckets, int sign)
    {
        if (Completed is not null && Deleted is not null)
            buckets.GetOrAdd(key, Deleted, EventType.Annotation).Net -= sign;
        if (Completed is not null)
        {
            var sums = buckets.GetOrAdd(key, Completed, EventType.Annotation);
            var fromModel = Completed.Source == ObjectSource.Model;
            sums.Net += sign;
            sums.Completed += sign;
            sums.Sourced += Completed.Source == ObjectSource.None ? 0 : sign;
            sums.FromModel += fromModel ? sign : 0;
            sums.FromModelChanged += fromModel && ChangedUs > Completed.OccurredAtUs ? sign : 0;
        }
        if (Saved is not null)
        {
            var sums = buckets.GetOrAdd(key, Saved, EventType.Annotation);
            sums.ObjectsSaved += sign;
            sums.ObjectsReworked += ChangedUs > Saved.OccurredAtUs ? sign : 0;
        }
    }
}

/// <summary>The state of one annotation task for the metrics. Each submission id of a task has its own state.</summary>
sealed class TaskSubjectState
{
    public FirstEvent? Submitted { get; set; }

    /// <summary>The first submit or complete event, which makes the task count as a finished item.</summary>
    public FirstEvent? Finished { get; set; }

    public int SubmitCount { get; set; }

    public long? ModifiedUs { get; set; }

    public bool IsEmpty => Submitted is null && Finished is null && ModifiedUs is null;

    public static bool IsAffectedBy(EventRow row) =>
        row.TaskId is not null && row.Action is EventAction.Submit or EventAction.Complete or EventAction.Modify;

    /// <summary>
    /// Joins the task id and submission id with U+0001, which no id contains. View <c>tasks</c> splits them again.
    /// </summary>
    public static SubjectKey GetKey(EventRow row) =>
        new(
            row.Tenant,
            row.ProjectId,
            row.SubmissionId is null ? row.TaskId! : $"{row.TaskId}\u0001{row.SubmissionId}"
        );

    public void Add(EventRow row)
    {
        switch (row.Action)
        {
            case EventAction.Submit:
                SubmitCount++;
                Submitted = FirstEvent.Earliest(Submitted, row);
                Finished = FirstEvent.Earliest(Finished, row);
                break;
            case EventAction.Complete:
                Finished = FirstEvent.Earliest(Finished, row);
                break;
            case EventAction.Modify:
                ModifiedUs = Math.Max(ModifiedUs ?? long.MinValue, row.OccurredAtUs);
                break;
        }
    }

    /// <inheritdoc cref="ObjectState.AddCounts"/>
    public void AddCounts(SubjectKey key, ActivityBuckets buckets, int sign)
    {
        if (Submitted is not null)
        {
            var sums = buckets.GetOrAdd(key, Submitted, EventType.TaskStatus);
            sums.TasksSubmitted += sign;
            sums.TasksFirstPass += SubmitCount == 1 && !(ModifiedUs > Submitted.OccurredAtUs) ? sign : 0;
        }
        if (Finished is not null)
            buckets.GetOrAdd(key, Finished, EventType.TaskStatus).Items += sign;
    }
}
