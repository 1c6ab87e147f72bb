using Confluent.Kafka;

namespace Pipeline.Hosting.Kafka;

/// <summary>
/// Owns a Kafka client that may still be in use when it is disposed or replaced. Confluent.Kafka frees the native client
/// even while another thread is inside a call such as <c>GetMetadata</c>, which can crash the process. This class defers
/// disposal until the last call has returned.
/// </summary>
sealed class SharedClient<TClient>(TClient client) : IDisposable
    where TClient : IClient
{
    readonly Lock _sync = new();
    Rental? _current = new(client);

    /// <summary>
    /// Keeps the client alive until <paramref name="call"/> returns. A returned task isn't awaited, because an async
    /// request needs protection only while it is being queued. If the client is then disposed, the task can hang.
    /// </summary>
    /// <exception cref="ObjectDisposedException">This instance was disposed before the call.</exception>
    public TResult Use<TResult>(Func<TClient, TResult> call)
    {
        using var rental = Rent();
        return call(rental.Client);
    }

    /// <summary>Keeps the current client alive until the result is disposed, which must happen exactly once.</summary>
    /// <exception cref="ObjectDisposedException">This instance was disposed before the call.</exception>
    public Rental Rent()
    {
        lock (_sync)
        {
            ObjectDisposedException.ThrowIf(_current is null, this);
            return _current.AddReference();
        }
    }

    /// <param name="close">Receives the previous client after its last call has returned.</param>
    public void Replace(TClient next, Action<TClient> close)
    {
        Rental? previous;
        lock (_sync)
            (previous, _current) = (_current, _current is null ? null : new Rental(next));
        if (previous is null)
            next.Dispose();
        else
            previous.Retire(close);
    }

    /// <summary>Rejects further calls.</summary>
    /// <param name="close">Receives the client after its last call has returned.</param>
    public void Retire(Action<TClient> close)
    {
        Rental? last;
        lock (_sync)
            (last, _current) = (_current, null);
        last?.Retire(close);
    }

    /// <summary>Doesn't wait for running calls, so that an unreachable broker can't delay shutdown.</summary>
    public void Dispose() => Retire(last => last.Dispose());

    /// <summary>A reference count for one client. The owner holds a reference until it retires the client.</summary>
    public sealed class Rental(TClient client) : IDisposable
    {
        int _references = 1;
        Action<TClient>? _close;

        public TClient Client => client;

        internal Rental AddReference()
        {
            Interlocked.Increment(ref _references);
            return this;
        }

        internal void Retire(Action<TClient> close)
        {
            _close = close;
            Dispose();
        }

        public void Dispose()
        {
            if (Interlocked.Decrement(ref _references) == 0)
                _close!(client);
        }
    }
}
