using System.Diagnostics;
using System.Globalization;

namespace Pipeline.Unit.Tests.Processors.Simulation;

/// <summary>
/// Runs the product's state machines with a scheduler and a clock that a seed controls.
/// <c>PIPELINE_SIMULATION_SECONDS</c> sets the duration. <c>PIPELINE_SIMULATION_SEED</c> runs a single seed, and a
/// failure prints its last steps.
/// </summary>
[Collection(nameof(SimulationRuns))]
public sealed class SimulationTests
{
    const int TraceLines = 80,
        ShortRunSeeds = 500;

    static double Seconds =>
        double.Parse(
            Environment.GetEnvironmentVariable("PIPELINE_SIMULATION_SECONDS") ?? "45",
            CultureInfo.InvariantCulture
        );

    /// <summary>
    /// Returns the transitions that never occurred, except for one that occurs once in 10,000 seeds: a process acquires
    /// a deleted topic's partition after another process has closed it. Another rare one has a seed of its own.
    /// </summary>
    static IEnumerable<Transition> Uncovered(Coverage coverage) =>
        coverage.Missing.Where(t => t is not (Transition.StaleTopicRefused or Transition.SharedSessionEnded));

    /// <summary>20,000 random seeds can miss this transition.</summary>
    [Fact]
    public void Ending_the_shared_session_of_a_suspended_process_breaks_no_invariant()
    {
        var seeds = new SeedRunner(3304).Run(TimeSpan.FromMinutes(5), seedsMax: 1);

        AssertNoViolation(seeds);
        Assert.DoesNotContain(Transition.SharedSessionEnded, seeds.Coverage.Missing);
    }

    [Fact]
    public void A_short_simulation_breaks_no_invariant() =>
        AssertNoViolation(
            new SeedRunner(CurrentTest.NewRandom().Next(1_000_000_000)).Run(TimeSpan.FromMinutes(5), ShortRunSeeds)
        );

    [Fact]
    [Slow]
    public void Under_random_faults_every_offset_gets_exactly_one_outcome_and_every_transition_is_covered()
    {
        var given = int.TryParse(Environment.GetEnvironmentVariable("PIPELINE_SIMULATION_SEED"), out var seed);
        var first = given ? seed : CurrentTest.NewRandom().Next(1_000_000_000);
        var watch = Stopwatch.StartNew();
        var seeds = new SeedRunner(first).Run(TimeSpan.FromSeconds(Seconds), given ? 1 : int.MaxValue, coverage =>
            !Uncovered(coverage).Any()
        );
        Console.WriteLine(
            string.Create(
                CultureInfo.InvariantCulture,
                $"simulation: {seeds.Count:N0} seeds from {first} in {watch.Elapsed.TotalSeconds:F0} s ({seeds.Count / watch.Elapsed.TotalMinutes:N0} a minute), {seeds.Steps / Math.Max(1, seeds.Count):N0} steps each, at least {seeds.FewestSteps}"
            )
        );
        Console.WriteLine(seeds.Coverage);
        AssertNoViolation(seeds);
        if (!given)
            Assert.Empty(Uncovered(seeds.Coverage));
    }

    static void AssertNoViolation(SeedRunner seeds)
    {
        if (seeds.Failed is { Violation: var (invariant, text) } failed)
            Assert.Fail(
                $"seed {failed.Seed}: {invariant}: {text}\nPIPELINE_SIMULATION_SEED={failed.Seed} repeats it. Its last steps:\n{string.Join('\n', Run.Trace(failed.Seed, Bug.None, TraceLines))}"
            );
        Assert.True(seeds.FewestSteps >= Run.StepsMin);
    }

    [Fact]
    public void The_same_seed_takes_the_same_steps()
    {
        for (var seed = 1; seed <= 50; seed++)
        {
            var (one, other) = (Run.Of(seed), Run.Of(seed));
            Assert.Equal((one.Hash, one.Steps, one.Time), (other.Hash, other.Steps, other.Time));
        }
    }

    [Fact]
    public void Different_seeds_take_different_steps() =>
        Assert.Equal(50, Enumerable.Range(1, 50).Select(seed => Run.Of(seed).Hash).Distinct().Count());

    [Fact]
    public void Work_from_another_thread_is_detected()
    {
        var scheduler = new SimulationScheduler(1);
        var actor = new Actor("a", scheduler);
        // Use a dedicated thread, because a pool thread could be the one that runs this test.
        var other = new Thread(() => actor.Post(() => { }));
        other.Start();
        other.Join();
        Assert.Throws<InvalidOperationException>(() => scheduler.Step());
    }
}
