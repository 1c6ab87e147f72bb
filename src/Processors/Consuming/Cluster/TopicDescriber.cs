using Confluent.Kafka;

namespace Pipeline.Processors.Consuming.Cluster;

/// <summary>Looks up topic ids in Kafka. It supports concurrent requests.</summary>
sealed class TopicDescriber(AdminClientConfig settings) : IDisposable
{
    /// <summary>
    /// The number of consecutive connection failures after which the client is replaced. After timeouts, a client may
    /// find no broker for minutes although a new client would. Allowing several failures gives a slow connection time
    /// to succeed.
    /// </summary>
    const int MaxFailures = 5;

    readonly Lock _sync = new();
    RdKafkaClient? _client;
    int _failures;
    bool _isDisposed;

    /// <summary>Returns the topics' ids by name.</summary>
    /// <exception cref="KafkaException">The cluster doesn't respond, or a topic doesn't exist.</exception>
    public Task<IReadOnlyDictionary<string, string>> ReadIdsAsync(
        IReadOnlyCollection<string> topics,
        TimeSpan timeout,
        CancellationToken cancellationToken
    ) => Task.Run(() => ReadIds(topics, timeout), cancellationToken);

    IReadOnlyDictionary<string, string> ReadIds(IReadOnlyCollection<string> topics, TimeSpan timeout)
    {
        var client = Acquire();
        try
        {
            var ids = client.ReadTopicIds(topics, timeout);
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

    /// <summary>
    /// Returns the client with an added reference, which the caller must release. The reference keeps the client alive
    /// if it is replaced in the meantime.
    /// </summary>
    RdKafkaClient Acquire()
    {
        lock (_sync)
        {
            ObjectDisposedException.ThrowIf(_isDisposed, this);
            _client ??= RdKafkaClient.Open(settings);
            var isRefAdded = false;
            _client.DangerousAddRef(ref isRefAdded);
            return _client;
        }
    }

    void CountFailure(RdKafkaClient client)
    {
        lock (_sync)
        {
            if (client != _client || ++_failures < MaxFailures)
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
