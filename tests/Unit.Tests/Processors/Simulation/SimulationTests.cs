using System.Diagnostics;
using System.Globalization;

namespace Pipeline.Unit.Tests.Processors.Simulation;

/// <summary>
/// The product's own state machines, run by a scheduler and a clock that one seed decides.
/// <c>PIPELINE_SIMULATION_SECONDS</c> says for how long, <c>PIPELINE_SIMULATION_SEED</c> runs one seed alone and shows
/// it.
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
    /// All but one, which comes once in 10,000 seeds: a process that still acquires a deleted topic's log after another
    /// has closed it.
    /// </summary>
    static IEnumerable<Transition> Unmet(Coverage coverage) =>
        coverage.Missing.Where(t => t != Transition.StaleTopicRefused);

    [Fact]
    public void A_short_simulation_breaks_no_invariant() =>
        AssertNoViolation(new ManySeeds(Seeds.Next().Next(1_000_000_000)).Run(TimeSpan.FromMinutes(5), ShortRunSeeds));

    [Fact]
    [Slow]
    public void Whatever_goes_wrong_every_offset_gets_its_one_outcome_and_every_transition_is_met()
    {
        var given = int.TryParse(Environment.GetEnvironmentVariable("PIPELINE_SIMULATION_SEED"), out var seed);
        var first = given ? seed : Seeds.Next().Next(1_000_000_000);
        var watch = Stopwatch.StartNew();
        var seeds = new ManySeeds(first).Run(TimeSpan.FromSeconds(Seconds), given ? 1 : int.MaxValue, coverage =>
            !Unmet(coverage).Any()
        );
        Console.WriteLine(
            string.Create(
                CultureInfo.InvariantCulture,
                $"simulation: {seeds.Count:N0} seeds from {first} in {watch.Elapsed.TotalSeconds:F0} s ({seeds.Count / watch.Elapsed.TotalMinutes:N0} a minute), {seeds.Steps / Math.Max(1, seeds.Count):N0} steps each, at least {seeds.StepsLeast}"
            )
        );
        Console.WriteLine(seeds.Coverage);
        AssertNoViolation(seeds);
        if (!given)
            Assert.Empty(Unmet(seeds.Coverage));
    }

    static void AssertNoViolation(ManySeeds seeds)
    {
        if (seeds.Failed is { Violation: var (invariant, text) } failed)
            Assert.Fail(
                $"seed {failed.Seed}: {invariant}: {text}\nPIPELINE_SIMULATION_SEED={failed.Seed} repeats it. Its last steps:\n{string.Join('\n', Run.Trace(failed.Seed, Bug.None, TraceLines))}"
            );
        Assert.True(seeds.StepsLeast >= Run.StepsMin);
    }

    [Fact]
    public void A_seed_repeated_takes_the_same_steps()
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
    public void Work_from_another_thread_is_noticed()
    {
        var order = new Order(1);
        var actor = new Actor("a", order);
        // A thread of its own: one of the pool may be the very thread that this test runs on.
        var other = new Thread(() => actor.Post(() => { }));
        other.Start();
        other.Join();
        Assert.Throws<InvalidOperationException>(() => order.Step());
    }
}
