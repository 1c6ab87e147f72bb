using Pipeline.Hosting.Engines;

namespace Pipeline.Operations.Discovery;

enum EngineSource
{
    Static,
    Dns,
    Registered,
}

/// <param name="Source">Null if no source lists the engine any more.</param>
/// <param name="UnlistedAt">When the last source dropped it.</param>
sealed record KnownEngine(Engine Engine, EngineSource? Source, DateTimeOffset? UnlistedAt = null)
{
    /// <summary>Whether its time as a fallback is over.</summary>
    public bool IsExpired { get; init; }

    /// <summary>An engine that has left is still probed while requests wait for it, but it gets no new ones.</summary>
    public bool IsOffered => Source is not null || (!IsExpired && Engine.Health <= EngineHealth.NotReady);
}

/// <summary>Merges the engines of all sources, and chooses one for each request.</summary>
sealed class EngineDirectory : IEngineDirectory
{
    public static readonly TimeSpan ProbeInterval = TimeSpan.FromSeconds(1);

    /// <summary>
    /// How long an engine that still responds is kept after its source dropped it. After an outage of PostgreSQL, all
    /// heartbeats have expired although the engines are running.
    /// </summary>
    static readonly TimeSpan UnlistedKeptFor = TimeSpan.FromSeconds(30);

    static readonly TimeSpan FirstLookupTimeout = TimeSpan.FromSeconds(10);

    readonly Lock _sync = new();
    readonly SortedDictionary<EngineSource, IReadOnlyList<Uri>> _listed = [];
    readonly TaskCompletionSource _firstLookup = new(TaskCreationOptions.RunContinuationsAsynchronously);
    readonly Balancer _balancer;
    readonly TimeProvider _clock;
    bool _hasSeenEngines;

    public EngineDirectory(IEnumerable<string> staticEngines, DiscoveryOptions options, TimeProvider clock)
    {
        (_balancer, _clock) = (new Balancer(options.Strategy, Random.Shared), clock);
        // If the engine hangs during a probe, it hasn't been silent for long enough until the next one fails.
        HangDetectionTime = 2 * (options.ProbeTimeout + ProbeInterval);
        DnsUrl = DiscoveryOptions.ParseUrl(options.Dns);
        Update(EngineSource.Static, [.. staticEngines.Select(ParseStatic).Where(url => url != DnsUrl)]);
        HasStaticEngines = Known.Count > 0;
        Proxy = new StaticEngineProxy(_listed[EngineSource.Static], HttpClient.DefaultProxy);
        UsesRegistered = options.UseRegistered ?? (!HasStaticEngines && DnsUrl is null);
    }

    /// <summary>HttpClient ignores a URL's user and password, but logs and <c>/health</c> would show them.</summary>
    static Uri ParseStatic(string address) =>
        new(new Uri(address.TrimEnd('/') + "/").GetComponents(UriComponents.HttpRequestUrl, UriFormat.UriEscaped));

    public bool HasStaticEngines { get; }

    public System.Net.IWebProxy Proxy { get; }

    public Uri? DnsUrl { get; }

    public bool UsesRegistered { get; }

    public TimeSpan HangDetectionTime { get; }

    /// <summary>A snapshot, which is replaced on every change.</summary>
    public IReadOnlyList<KnownEngine> Known { get; private set; } = [];

    public IReadOnlyList<Engine> Engines => [.. Known.Where(k => k.IsOffered).Select(k => k.Engine)];

    /// <summary>Replaces one source's engines. A source that fails doesn't call this, so its last list stays.</summary>
    public void Update(EngineSource source, IReadOnlyList<Uri> addresses)
    {
        lock (_sync)
        {
            _listed[source] = addresses;
            var (now, previous) = (_clock.GetUtcNow(), Known.ToDictionary(k => k.Engine.Address));
            var listed = _listed
                .SelectMany(list => list.Value, (list, address) => (Source: list.Key, Address: address))
                .DistinctBy(e => e.Address)
                .Select(e => new KnownEngine(
                    previous.Remove(e.Address, out var known)
                        ? known.Engine
                        : new Engine(e.Address, e.Source == EngineSource.Dns ? HostHeader : null, _clock),
                    e.Source
                ))
                .ToList();
            var unlisted = previous
                .Values.Select(k => k.Source is null ? k : k with { Source = null, UnlistedAt = now })
                .Select(k => k with { IsExpired = now - k.UnlistedAt >= UnlistedKeptFor })
                .Where(k => k.Engine.Pending > 0 || k.IsOffered);
            Known = [.. listed, .. unlisted];
            _hasSeenEngines |= listed.Count > 0;
        }
    }

    string HostHeader =>
        new UriBuilder(DnsUrl!) { Host = DnsUrl!.IdnHost }
            .Uri
            .Authority;

    /// <summary>Called after every lookup, whether or not it succeeded.</summary>
    public void FinishLookup() => _firstLookup.TrySetResult();

    public async Task<bool> IsConfiguredAsync(CancellationToken cancellationToken)
    {
        if (_hasSeenEngines)
            return true;
        await _firstLookup
            .Task.WaitAsync(FirstLookupTimeout, _clock, cancellationToken)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        // Until PostgreSQL has responded, there may be engines that Ingest doesn't know.
        lock (_sync)
            return _hasSeenEngines
                || DnsUrl is not null
                || (UsesRegistered && !_listed.ContainsKey(EngineSource.Registered));
    }

    public Engine? Choose(Func<Engine, bool> isEligible, Lazy<ulong>? key)
    {
        var healthiest = Known
            .Where(k => k.IsOffered && isEligible(k.Engine))
            .GroupBy(Rank, k => k.Engine)
            .MinBy(group => group.Key);
        return healthiest is null ? null : _balancer.Choose([.. healthiest], key);
    }

    static (bool HasFailed, EngineHealth Health, bool IsUnlisted) Rank(KnownEngine known) =>
        (known.Engine.LastError is not null, known.Engine.Health, known.Source is null);
}
