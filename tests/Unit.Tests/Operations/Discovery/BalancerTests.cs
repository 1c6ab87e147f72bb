using Pipeline.Hosting.Engines;
using Pipeline.Operations.Discovery;

namespace Pipeline.Unit.Tests.Operations.Discovery;

public sealed class BalancerTests
{
    readonly Engine[] _engines =
    [
        .. Enumerable
            .Range(1, 4)
            .Select(port => new Engine(new Uri($"http://127.0.0.1:{port}/"), null, TimeProvider.System)),
    ];

    [Fact]
    public void Least_pending_prefers_idle_engines_and_rotates_among_equals()
    {
        _engines[0].BeginRequest();
        Assert.Equal("234234", Choose(BalancingStrategy.LeastPending, _engines, 6));
    }

    [Fact]
    public void Round_robin_ignores_load_and_weights()
    {
        _engines[0].BeginRequest();
        _engines[1].Weight = 9;
        Assert.Equal("12341234", Choose(BalancingStrategy.RoundRobin, _engines, 8));
    }

    [Fact]
    public void Weighted_round_robin_gives_exact_shares_and_spreads_them_out()
    {
        _engines[0].Weight = 5;
        Assert.Equal("11213111121311", Choose(BalancingStrategy.WeightedRoundRobin, _engines[..3], 14));
    }

    [Fact]
    public void Random_gives_equal_shares_in_no_fixed_order()
    {
        var choices = Choose(BalancingStrategy.Random, _engines, 40_000);
        // The standard deviation is 87.
        Assert.All("1234", engine => Assert.InRange(choices.Count(c => c == engine), 9400, 10_600));
        Assert.InRange(choices.Zip(choices[1..]).Count(pair => pair.First == pair.Second), 9400, 10_600);
    }

    [Fact]
    public void Consistent_hashing_moves_only_the_keys_of_an_engine_that_joins_or_leaves()
    {
        var (three, four) = (Hash(_engines[..3]), Hash(_engines));
        Assert.All("1234", engine => Assert.InRange(four.Count(c => c == engine), 900, 1100));
        Assert.All(three.Zip(four), key => Assert.True(key.Second == key.First || key.Second == '4'));
        Assert.All(four.Zip(Hash(_engines[1..])), key => Assert.True(key.Second == key.First || key.First == '1'));
        Assert.Equal(four, Hash([.. Enumerable.Reverse(_engines)]));

        static string Hash(Engine[] engines) =>
            Choose(BalancingStrategy.ConsistentHashing, engines, 4000, withKeys: true);
    }

    [Fact]
    public void Consistent_hashing_without_a_key_prefers_idle_engines()
    {
        _engines[1].BeginRequest();
        Assert.Equal("134134", Choose(BalancingStrategy.ConsistentHashing, _engines, 6));
    }

    /// <returns>The port of the chosen engine, for each request.</returns>
    static string Choose(BalancingStrategy strategy, Engine[] engines, int requests, bool withKeys = false)
    {
        var balancer = new Balancer(strategy, CurrentTest.NewRandom());
        return string.Concat(
            Enumerable
                .Range(0, requests)
                .Select(i => balancer.Choose(engines, withKeys ? new((ulong)i) : null).Address.Port)
        );
    }
}
