using Confluent.Kafka;

namespace Pipeline.Hosting.Kafka;

/// <summary>
/// Owns a Kafka client that may still be in use when its owner is disposed. Confluent.Kafka frees the native client
/// even while another thread is inside a call such as <c>GetMetadata</c>, which can crash the process. This class defers
/// disposal until the last call has returned.
/// </summary>
sealed class SharedClient<TClient>(TClient client) : IDisposable
    where TClient : IClient
{
    readonly Lock _sync = new();
    int _calls;
    bool _isDisposed;

    /// <summary>
    /// Keeps the client alive until <paramref name="call"/> returns. A returned task is not awaited: an asynchronous
    /// request needs this protection only while it is being queued. It may never complete after disposal.
    /// </summary>
    /// <exception cref="ObjectDisposedException">This instance was disposed before the call.</exception>
    public TResult Use<TResult>(Func<TClient, TResult> call)
    {
        lock (_sync)
        {
            ObjectDisposedException.ThrowIf(_isDisposed, this);
            _calls++;
        }
        try
        {
            return call(client);
        }
        finally
        {
            bool isLast;
            lock (_sync)
                isLast = --_calls == 0 && _isDisposed;
            if (isLast)
                client.Dispose();
        }
    }

    /// <summary>Does not wait for running calls, so that an unreachable broker does not delay shutdown.</summary>
    public void Dispose()
    {
        bool isIdle;
        lock (_sync)
            (isIdle, _isDisposed) = (_calls == 0 && !_isDisposed, true);
        if (isIdle)
            client.Dispose();
    }
}
