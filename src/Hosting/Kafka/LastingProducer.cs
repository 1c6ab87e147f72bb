using Confluent.Kafka;
using Pipeline.Hosting.Kafka.Watchdog;

namespace Pipeline.Hosting.Kafka;

/// <summary>
/// An idempotent producer whose client is created on first use, and replaced after a fatal error or when it is stuck.
/// Every record that the previous client accepted still gets its delivery report.
/// </summary>
/// <param name="build">Configures the client, without an error handler.</param>
/// <param name="reports">The timeout for the outstanding delivery reports of a replaced client.</param>
/// <param name="onError">Called for every error.</param>
sealed class LastingProducer<TKey, TValue>(
    Func<ProducerBuilder<TKey, TValue>> build,
    TimeSpan reports,
    Action<Error> onError
) : IDisposable
{
    /// <summary>One flush is enough, unless the process was suspended during it.</summary>
    const int MaxFlushes = 3;

    readonly Lock _sync = new();
    volatile Instance? _current;
    IDisposable? _watchdogRegistration;
    bool _isDisposed;

    /// <summary>The current client. Null before the first use, and between a replacement and the next use.</summary>
    public IProducer<TKey, TValue>? InUse => _current?.Client;

    /// <summary>The current client, which may be replaced and disposed at any time.</summary>
    public IProducer<TKey, TValue> Client => Current.Client;

    Instance Current
    {
        get
        {
            lock (_sync)
                return _current ??= Create();
        }
    }

    /// <summary>
    /// Registers the producer with the watchdog. Call this before the first use, and configure the client with
    /// <see cref="ProducerProgress.WithStatistics"/>.
    /// </summary>
    internal LastingProducer<TKey, TValue> WithWatchdog(ClientWatchdog? watchdog, string name)
    {
        _watchdogRegistration = watchdog?.Watch(name, () => _current?.Progress.GetWaits() ?? [], Reconfigure);
        return this;
    }

    /// <summary>Keeps the client alive until the result is disposed, even if it is replaced meanwhile.</summary>
    internal SharedClient<IProducer<TKey, TValue>>.Rental Rent()
    {
        lock (_sync)
        {
            ObjectDisposedException.ThrowIf(_isDisposed, this);
            return Current.Owner.Rent();
        }
    }

    /// <summary>Keeps the client alive during a blocking call, even if it is replaced or disposed meanwhile.</summary>
    internal TResult Use<TResult>(Func<IProducer<TKey, TValue>, TResult> call)
    {
        using var rental = Rent();
        return call(rental.Client);
    }

    /// <summary>Waits for the delivery reports of the current client, if there is one.</summary>
    internal void Flush(CancellationToken cancellationToken)
    {
        try
        {
            using var rental = _current?.Owner.Rent();
            rental?.Client.Flush(cancellationToken);
        }
        catch (ObjectDisposedException)
        {
            // A disposed client delivers no more reports, and a replaced one is flushed by Close.
        }
    }

    /// <summary>Makes later calls use a new client. The previous client stays alive while it is rented.</summary>
    internal void Reconfigure() => Replace(InUse);

    Instance Create()
    {
        var progress = new ProducerProgress();
        var builder = build().SetErrorHandler(OnError).SetLogHandler((_, _) => { });
        if (_watchdogRegistration is not null)
            builder.SetStatisticsHandler((_, statistics) => progress.Update(statistics));
        return new Instance(builder.Build(), progress);
    }

    void OnError(IProducer<TKey, TValue> client, Error error)
    {
        onError(error);
        if (error.IsFatal)
            Replace(client);
    }

    void Replace(IProducer<TKey, TValue>? client)
    {
        Instance? previous;
        lock (_sync)
        {
            previous = _current;
            if (previous is null || !ReferenceEquals(client, previous.Client))
                return;
            _current = null;
        }
        // Close on another thread, because the calling thread may be the one that dispatches delivery reports.
        previous.Owner.Retire(retired => _ = Task.Run(() => Close(retired)));
    }

    /// <summary>Flushes and disposes a client. Disposing alone would drop outstanding delivery reports.</summary>
    void Close(IProducer<TKey, TValue> client)
    {
        for (var i = 0; i < MaxFlushes; i++)
            if (client.Flush(reports) == 0)
                break;
        client.Dispose();
    }

    public void Dispose()
    {
        _watchdogRegistration?.Dispose();
        lock (_sync)
            _isDisposed = true;
        _current?.Owner.Dispose();
    }

    sealed record Instance(IProducer<TKey, TValue> Client, ProducerProgress Progress)
    {
        public SharedClient<IProducer<TKey, TValue>> Owner { get; } = new(Client);
    }
}
