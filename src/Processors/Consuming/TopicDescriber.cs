using Confluent.Kafka;

namespace Pipeline.Processors.Consuming;

/// <summary>Asks which topics stand behind names. Several questions may be under way at a time.</summary>
sealed class TopicDescriber(AdminClientConfig settings) : IDisposable
{
    /// <summary>
    /// After connection timeouts, a client may find no broker for minutes although a new client does. It is replaced
    /// after this many such failures in a row, which leaves a slow connection time to succeed.
    /// </summary>
    const int FailuresMax = 5;

    readonly Lock _sync = new();
    RdKafkaClient? _client;
    int _failures;
    bool _isDisposed;

    /// <summary>The topics' ids, by name.</summary>
    /// <exception cref="KafkaException">The cluster does not say, or does not know a topic.</exception>
    public Task<IReadOnlyDictionary<string, string>> ReadIdsAsync(
        IReadOnlyCollection<string> topics,
        TimeSpan timeout,
        CancellationToken stop
    ) => Task.Run(() => ReadIds(topics, timeout), stop);

    IReadOnlyDictionary<string, string> ReadIds(IReadOnlyCollection<string> topics, TimeSpan timeout)
    {
        var client = Acquire();
        try
        {
            var ids = client.TopicIds(topics, timeout);
            lock (_sync)
                _failures = 0;
            return ids;
        }
        catch (KafkaException e) when (e.Error.Code is ErrorCode.Local_Transport or ErrorCode.Local_TimedOut)
        {
            CountFailure(client);
            throw;
        }
        finally
        {
            client.DangerousRelease();
        }
    }

    /// <summary>The reference keeps a client that is replaced meanwhile alive until the caller releases it.</summary>
    RdKafkaClient Acquire()
    {
        lock (_sync)
        {
            ObjectDisposedException.ThrowIf(_isDisposed, this);
            _client ??= RdKafkaClient.Open(settings);
            var isHeld = false;
            _client.DangerousAddRef(ref isHeld);
            return _client;
        }
    }

    void CountFailure(RdKafkaClient client)
    {
        lock (_sync)
        {
            if (client != _client || ++_failures < FailuresMax)
                return;
            (_client, _failures) = (null, 0);
        }
        client.Dispose();
    }

    public void Dispose()
    {
        RdKafkaClient? client;
        lock (_sync)
            (client, _client, _isDisposed) = (_client, null, true);
        client?.Dispose();
    }
}
