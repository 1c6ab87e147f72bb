namespace Pipeline.Hosting.Engines;

/// <summary>Provides the discovered analysis engines to Ingest's gateway.</summary>
interface IEngineDirectory
{
    /// <summary>All engines, healthy or not.</summary>
    IReadOnlyList<Engine> Engines { get; }

    /// <summary>The HTTP proxy for requests to engines.</summary>
    System.Net.IWebProxy Proxy { get; }

    /// <summary>The maximum time needed to detect a hung engine.</summary>
    TimeSpan HangDetectionTime { get; }

    /// <summary>Waits for the first engine lookup after startup.</summary>
    /// <returns>False if no engine is configured and none has ever registered.</returns>
    Task<bool> IsConfiguredAsync(CancellationToken cancellationToken);

    /// <summary>Chooses one of the healthiest eligible engines, or returns null if none is eligible.</summary>
    /// <param name="key">A routing key that is equal for requests with the same result, or null if unknown.</param>
    Engine? Choose(Func<Engine, bool> isEligible, Lazy<ulong>? key);
}
