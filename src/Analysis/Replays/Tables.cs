using Pipeline.Sinks.Postgres.Schema.Declarations;

namespace Pipeline.Analysis;

static partial class AnalysisTables
{
    static TableDeclaration JobReplays => new("control.request_replays", TableKind.State, "Replays of analysis jobs");

    static TableDeclaration JobReplayRanges =>
        new("control.request_replay_logs", TableKind.State, "A job replay's progress in each partition");

    static TableDeclaration ReplayedJobs =>
        new("control.replayed_requests", TableKind.Derived, "The old and new result of each replayed job")
        {
            Users = [UserColumn.InArray("users")],
            PersonalData = ["result_before", "result_now", "value_before", "value_now"],
            Erasure = new(
                "Deleted, as are all that group or filter events",
                $"DELETE FROM {{table}} WHERE {{rows}} OR tenant = $1 AND '{Jobs.JobErasureFilter.AnyUser}' = ANY (users)"
            )
            {
                Range = ErasureRule.AnyTime,
                CountedAs = "replayed_requests",
                Order = 40,
            },
        };
}
