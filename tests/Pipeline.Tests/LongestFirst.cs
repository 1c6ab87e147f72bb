using Pipeline.Pipeline.Tests;
using Pipeline.Pipeline.Tests.AnalysisJobs;
using Pipeline.Pipeline.Tests.Crashes;
using Pipeline.Pipeline.Tests.DeadLetters;
using Pipeline.Pipeline.Tests.EventPath;
using Pipeline.Pipeline.Tests.Losses;
using Pipeline.Pipeline.Tests.OptionalServers;
using Pipeline.Pipeline.Tests.Privacy;
using Pipeline.Pipeline.Tests.Replays;
using Pipeline.Pipeline.Tests.Schedules;
using Xunit.Sdk;
using Xunit.v3;

[assembly: TestCollectionOrderer(typeof(LongestFirst))]

namespace Pipeline.Pipeline.Tests;

/// <summary>
/// Starts the classes that take more than two minutes first. In xUnit's random order, one of them often starts last and
/// then runs alone.
/// </summary>
public sealed class LongestFirst : ITestCollectionOrderer
{
    /// <summary>Classes that use the CPU alternate with classes that mostly wait.</summary>
    static readonly Type[] Longest =
    [
        typeof(LoadedTrace),
        typeof(FailingProcessorTests),
        typeof(ScheduledAnalysesTests),
        typeof(PointRewriteTests),
        typeof(KilledErasureTests),
        typeof(PoisonRecordTests),
        typeof(MissingServersTests),
        typeof(JobCrashTests),
        typeof(RequestReplayTests),
        typeof(PartitionCapacityTests),
    ];

    public IReadOnlyCollection<TCollection> OrderTestCollections<TCollection>(
        IReadOnlyCollection<TCollection> testCollections
    )
        where TCollection : ITestCollection => [.. testCollections.OrderBy(c => Rank(c.TestCollectionDisplayName))];

    /// <summary>A class's collection is named "Test collection for CLASS (id: ID)", and a shared one after its fixture.</summary>
    static int Rank(string collection) =>
        Longest
            .TakeWhile(type =>
                collection != type.Name && !collection.Contains($" {type.FullName} ", StringComparison.Ordinal)
            )
            .Count();
}
