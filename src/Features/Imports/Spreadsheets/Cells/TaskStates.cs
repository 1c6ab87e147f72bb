namespace Pipeline.Features.Imports.Spreadsheets.Cells;

/// <summary>Maps a task status in a table to events and their users.</summary>
static class TaskStates
{
    const string Accepted = "accepted",
        Returned = "returned",
        InProgress = "in work",
        ToDo = "to do";

    /// <summary>
    /// States, as opposed to actions: a <c>mark_valid</c> row belongs to the reviewer, but an <c>approved</c> row
    /// belongs to the annotator whose work was approved. These words take priority over the contract's words for
    /// actions.
    /// </summary>
    static readonly WordList States = new(
        null,
        new(Accepted, "approved", "passed", "valid", "verified", "ok"),
        new(Returned, "rejected", "declined", "failed", "invalid", "rework", "needs rework", "needs changes"),
        new(InProgress, "in progress", "doing", "ongoing", "wip"),
        new(ToDo, "open", "new", "not started", "pending", "backlog")
    );

    public static bool IsToDo(string status) => States.Find(status) == ToDo;

    /// <returns>The types of the task_status events, and whether each one belongs to the reviewer.</returns>
    public static (string Type, bool IsReview)[] EventsOf(string status) =>
        States.Find(status) switch
        {
            Accepted => [("submit", false), ("mark_valid", true)],
            Returned => [("submit", false), ("mark_invalid", true)],
            InProgress => [("start", false)],
            ToDo => [("create", false)],
            // The type is part of the event's id, and earlier releases kept these words as they were written.
            _ when EventWords.Task.Find(status) is "resubmit" or "prefill" or "reopen" or "delete" or "review_fix" =>
            [
                (status, false),
            ],
            // Unknown words are kept, as in the event contract.
            _ => [(EventWords.Task.Find(status) ?? status, false)],
        };

    /// <summary>
    /// Ranks a status by the usual order of the workflow. A row keeps its date when its status changes, so all its
    /// status events would have the same time. The rank is added to that time as microseconds, which decides which
    /// status is the latest. If two ranks are equal, a verdict is applied after a submission, and <c>reopen</c> and
    /// <c>delete</c> after a verdict.
    /// </summary>
    public static int RankOf(string type) =>
        EventWords.Task.Find(type) switch
        {
            "create" or "assign" => 0,
            "skip" => 2,
            "submit" or "complete" => 3,
            "mark_invalid" or "reopen" => 4,
            "resubmit" or "mark_valid" or "delete" => 5,
            _ => 1,
        };
}
