using System.Runtime.CompilerServices;
using System.Security.Cryptography;
using Pipeline.Hosting.Engines;

namespace Pipeline.Operations.Discovery;

enum BalancingStrategy
{
    LeastPending,
    RoundRobin,
    WeightedRoundRobin,
    Random,
    ConsistentHashing,
}

/// <summary>Chooses among equally healthy engines.</summary>
sealed class Balancer(BalancingStrategy strategy, Random random)
{
    readonly Lock _sync = new();
    readonly ConditionalWeakTable<Engine, History> _histories = [];
    long _choices;

    sealed class History
    {
        public long LastChoice;
        public long Credit;
    }

    /// <param name="key">Without it, consistent hashing falls back to the fewest pending requests.</param>
    public Engine Choose(IReadOnlyList<Engine> engines, Lazy<ulong>? key)
    {
        // Rendezvous hashing: a key moves only if its engine leaves, or if a new engine scores higher.
        if (strategy == BalancingStrategy.ConsistentHashing && key is not null)
            return engines.MaxBy(e => Score(e, key.Value))!;
        lock (_sync)
        {
            var chosen = strategy switch
            {
                BalancingStrategy.RoundRobin => engines.MinBy(e => HistoryOf(e).LastChoice)!,
                BalancingStrategy.WeightedRoundRobin => ChooseByWeight(engines),
                BalancingStrategy.Random => engines[random.Next(engines.Count)],
                _ => engines.MinBy(e => (e.Pending, HistoryOf(e).LastChoice))!,
            };
            HistoryOf(chosen).LastChoice = ++_choices;
            return chosen;
        }
    }

    /// <summary>The smooth weighted round robin of nginx, which spreads a heavy engine's requests out.</summary>
    Engine ChooseByWeight(IReadOnlyList<Engine> engines)
    {
        foreach (var engine in engines)
            HistoryOf(engine).Credit += engine.Weight;
        var chosen = engines.MaxBy(e => HistoryOf(e).Credit)!;
        HistoryOf(chosen).Credit -= engines.Sum(e => e.Weight);
        return chosen;
    }

    History HistoryOf(Engine engine) => _histories.GetValue(engine, _ => new History());

    /// <summary>Every Ingest computes the same score, so they all choose the same engine.</summary>
    static ulong Score(Engine engine, ulong key) =>
        BitConverter.ToUInt64(SHA256.HashData(Encoding.UTF8.GetBytes($"{key} {engine.Address}")));
}
