namespace Pipeline.Hosting.Engines;

/// <summary>The analysis engines that Ingest knows. Connects discovery to the gateway.</summary>
interface IEngineDirectory
{
    /// <summary>All engines, healthy or not.</summary>
    IReadOnlyList<Engine> Engines { get; }

    /// <summary>The HTTP proxy for requests to engines.</summary>
    System.Net.IWebProxy Proxy { get; }

    /// <summary>The longest time that it takes to notice that an engine hangs.</summary>
    TimeSpan HangDetectionTime { get; }

    /// <summary>Waits for the first lookup after a start.</summary>
    /// <returns>False if no engine is configured and none has ever registered.</returns>
    Task<bool> IsConfiguredAsync(CancellationToken cancellationToken);

    /// <summary>Chooses one of the healthiest eligible engines, or returns null if none is eligible.</summary>
    /// <param name="key">Equal for requests with the same result. Null if that isn't known.</param>
    Engine? Choose(Func<Engine, bool> isEligible, Lazy<ulong>? key);
}
