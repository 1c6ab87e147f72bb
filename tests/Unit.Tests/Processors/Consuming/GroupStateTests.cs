using Pipeline.Processors.Consuming.Polling;

namespace Pipeline.Unit.Tests.Processors.Consuming;

public sealed class GroupStateTests
{
    [Fact]
    public void A_missing_coordinator_is_an_error_only_while_it_stays_missing()
    {
        var group = After(GroupState.Unknown, "query-coord", seconds: 100);
        Assert.Null(group.JoinError);

        group = After(group, "wait-coord", seconds: 25);
        Assert.Contains("(GroupCoordinatorNotAvailable)", group.JoinError, StringComparison.Ordinal);

        Assert.Null(After(group, "up", seconds: 2).JoinError);
        // A consumer whose topic doesn't exist has a coordinator, but never joins.
        Assert.Null(After(group, "up", seconds: 150).JoinError);
    }

    static GroupState After(GroupState group, string state, int seconds)
    {
        var statistics = $$$"""
            {"cgrp":{"state":"{{{state}}}","join_state":"init","rebalance_cnt":0,"assignment_size":0,"rebalance_reason":""}}
            """;
        return Enumerable
            .Repeat(statistics, seconds * 1000 / GroupState.ReportIntervalMs)
            .Aggregate(group, (last, report) => last.Apply(report));
    }
}
