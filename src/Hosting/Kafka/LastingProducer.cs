using Confluent.Kafka;

namespace Pipeline.Hosting.Kafka;

/// <summary>
/// An idempotent producer, made when it is first asked for. One that met a fatal error can never go on: it is replaced,
/// and who waits for it is told.
/// </summary>
/// <param name="build">Makes the client, without a handler of errors.</param>
/// <param name="reports">How long the last reports of a broken one may take.</param>
/// <param name="onError">Told of every error.</param>
public sealed class LastingProducer<TKey, TValue>(
    Func<ProducerBuilder<TKey, TValue>> build,
    TimeSpan reports,
    Action<Error> onError
) : IDisposable
{
    readonly Lock _making = new();
    volatile Instance? _current;

    /// <summary>The one in use; null before the first, and after one broke.</summary>
    public IProducer<TKey, TValue>? InUse => _current?.Client;

    public IProducer<TKey, TValue> Client => Current.Client;

    Instance Current
    {
        get
        {
            if (_current is { } current)
                return current;
            lock (_making)
                return _current ??= new(build().SetErrorHandler(OnError).SetLogHandler((_, _) => { }).Build());
        }
    }

    /// <summary>Keeps the client alive during a blocking call, even if it is replaced or disposed meanwhile.</summary>
    internal TResult Use<TResult>(Func<IProducer<TKey, TValue>, TResult> call) => Current.Owner.Use(call);

    /// <summary>Waits for the delivery reports of the current client, if there is one.</summary>
    internal void Flush(CancellationToken cancellationToken) =>
        _current?.Flush(producer => producer.Flush(cancellationToken));

    void OnError(IProducer<TKey, TValue> client, Error error)
    {
        onError(error);
        if (!error.IsFatal)
            return;
        Instance? broken;
        lock (_making)
        {
            broken = _current;
            if (!ReferenceEquals(client, broken?.Client))
                return;
            _current = null;
        }
        // Not on this thread, which serves delivery reports. Disposing serves none: they are waited for first, so that
        // everybody is answered.
        _ = Task.Run(() =>
        {
            broken.Flush(producer => producer.Flush(reports));
            broken.Owner.Dispose();
        });
    }

    public void Dispose() => _current?.Owner.Dispose();

    sealed record Instance(IProducer<TKey, TValue> Client)
    {
        public SharedClient<IProducer<TKey, TValue>> Owner { get; } = new(Client);

        public void Flush(Action<IProducer<TKey, TValue>> flush)
        {
            try
            {
                Owner.Use(producer =>
                {
                    flush(producer);
                    return true;
                });
            }
            catch (ObjectDisposedException)
            {
                // A disposed client delivers no more reports.
            }
        }
    }
}
