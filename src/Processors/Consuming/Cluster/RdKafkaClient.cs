using System.Runtime.InteropServices;
using Confluent.Kafka;
using Microsoft.Win32.SafeHandles;
using Pipeline.Hosting.Kafka;

namespace Pipeline.Processors.Consuming.Cluster;

/// <summary>
/// Calls librdkafka's DescribeTopics directly, to work around a bug in Confluent.Kafka 2.16. If a partition has no
/// in-sync replica, Confluent.Kafka reads a list that the response lacks. The call then never completes, and disposing
/// the client may crash the process.
/// </summary>
sealed partial class RdKafkaClient : SafeHandleZeroOrMinusOneIsInvalid
{
    const int Producer = 0,
        AnyRequest = 0,
        ErrorEvent = 8,
        ErrorBytes = 512,
        RefreshIntervalMs = 500;

    /// <summary>The zero UUID, which librdkafka returns if the broker's metadata has no topic id.</summary>
    const string NoTopicId = "AAAAAAAAAAAAAAAAAAAAAA";

    static RdKafkaClient() => RdKafkaLibrary.Resolve(typeof(RdKafkaClient).Assembly);

    /// <summary>The client's last connection error, or an empty string while it is connected.</summary>
    string _lastConnectionError = "";

    long _refreshedAtMs;

    RdKafkaClient(nint client)
        : base(ownsHandle: true) => SetHandle(client);

    /// <param name="settings">Confluent.Kafka settings. Those that start with <c>dotnet.</c> are ignored.</param>
    public static RdKafkaClient Open(IEnumerable<KeyValuePair<string, string>> settings)
    {
        var error = new byte[ErrorBytes];
        var configuration = rd_kafka_conf_new();
        foreach (
            var (name, value) in settings
                .Where(s => !s.Key.StartsWith("dotnet.", StringComparison.Ordinal))
                .Append(new("log_level", "0"))
        )
            if (rd_kafka_conf_set(configuration, name, value, error, ErrorBytes) != 0)
                throw new InvalidOperationException(DecodeUtf8(error));
        rd_kafka_conf_set_events(configuration, ErrorEvent);
        var client = rd_kafka_new(Producer, configuration, error, ErrorBytes);
        return client != 0 ? new RdKafkaClient(client) : throw new InvalidOperationException(DecodeUtf8(error));
    }

    /// <summary>Returns the topics' ids by name. The request never auto-creates a topic.</summary>
    /// <exception cref="KafkaException">The request timed out, or a topic doesn't exist.</exception>
    public IReadOnlyDictionary<string, string> ReadTopicIds(IReadOnlyCollection<string> topics, TimeSpan timeout)
    {
        var isRefAdded = false;
        // Prevent a concurrent Dispose from freeing the client during the request.
        DangerousAddRef(ref isRefAdded);
        var queue = rd_kafka_queue_new(this);
        try
        {
            // Polling refreshes SASL/OAUTHBEARER tokens.
            _ = rd_kafka_poll(this, 0);
            if (Environment.TickCount64 - _refreshedAtMs > RefreshIntervalMs)
                RefreshBrokers(timeout);
            SendDescribeTopics(topics, timeout, queue);
            // The client always returns a result within the request timeout, so wait longer than that.
            var response = rd_kafka_queue_poll(queue, (int)timeout.TotalMilliseconds * 2);
            try
            {
                return ParseResponse(response);
            }
            finally
            {
                rd_kafka_event_destroy(response);
            }
        }
        finally
        {
            rd_kafka_queue_destroy(queue);
            DangerousRelease();
        }
    }

    /// <summary>
    /// Refreshes the list of brokers. If a broker is gone, the client would otherwise take minutes to choose another.
    /// </summary>
    void RefreshBrokers(TimeSpan timeout)
    {
        if (
            rd_kafka_metadata(this, allTopics: 0, topic: 0, out var brokers, (int)timeout.TotalMilliseconds)
            is not 0
                and var errorCode
        )
            throw new KafkaException(
                new Error((ErrorCode)errorCode, AppendConnectionError(new Error((ErrorCode)errorCode).Reason))
            );
        rd_kafka_metadata_destroy(brokers);
        (_lastConnectionError, _refreshedAtMs) = ("", Environment.TickCount64);
    }

    /// <summary>
    /// Appends the cause of a connection failure, such as a rejected password. A failed request reports only that no
    /// broker is reachable. The client reports the cause in a separate event, and rarely repeats it.
    /// </summary>
    string AppendConnectionError(string reason)
    {
        var queue = rd_kafka_queue_get_main(this);
        while (rd_kafka_queue_poll(queue, 0) is not 0 and var clientEvent)
        {
            if (rd_kafka_event_type(clientEvent) == ErrorEvent)
                _lastConnectionError = DecodeUtf8(rd_kafka_event_error_string(clientEvent));
            rd_kafka_event_destroy(clientEvent);
        }
        rd_kafka_queue_destroy(queue);
        return _lastConnectionError.Length > 0 ? $"{reason}: {_lastConnectionError}" : reason;
    }

    void SendDescribeTopics(IReadOnlyCollection<string> topics, TimeSpan timeout, nint queue)
    {
        var names = rd_kafka_TopicCollection_of_topic_names([.. topics], (nuint)topics.Count);
        var options = rd_kafka_AdminOptions_new(this, AnyRequest);
        _ = rd_kafka_AdminOptions_set_request_timeout(
            options,
            (int)timeout.TotalMilliseconds,
            new byte[ErrorBytes],
            ErrorBytes
        );
        rd_kafka_DescribeTopics(this, names, options, queue);
        rd_kafka_AdminOptions_destroy(options);
        rd_kafka_TopicCollection_destroy(names);
    }

    static Dictionary<string, string> ParseResponse(nint response)
    {
        if (response == 0)
            throw new KafkaException(ErrorCode.Local_TimedOut);
        if (rd_kafka_event_error(response) is not 0 and var errorCode)
            throw new KafkaException(
                new Error((ErrorCode)errorCode, DecodeUtf8(rd_kafka_event_error_string(response)))
            );
        var ids = new Dictionary<string, string>(StringComparer.Ordinal);
        var topics = rd_kafka_DescribeTopics_result_topics(
            rd_kafka_event_DescribeTopics_result(response),
            out var count
        );
        for (var i = 0; i < (int)count; i++)
        {
            var topic = Marshal.ReadIntPtr(topics, i * nint.Size);
            var error = rd_kafka_TopicDescription_error(topic);
            if (error != 0 && rd_kafka_error_code(error) is not 0 and var code)
                throw new KafkaException(new Error((ErrorCode)code, DecodeUtf8(rd_kafka_error_string(error))));
            var name = DecodeUtf8(rd_kafka_TopicDescription_name(topic));
            var id = DecodeUtf8(rd_kafka_Uuid_base64str(rd_kafka_TopicDescription_topic_id(topic)));
            ids[name] = id != NoTopicId ? id : throw new NoTopicIdsException(name);
        }
        return ids;
    }

    protected override bool ReleaseHandle()
    {
        rd_kafka_destroy(handle);
        return true;
    }

    static string DecodeUtf8(nint text) => Marshal.PtrToStringUTF8(text) ?? "";

    static string DecodeUtf8(byte[] text) => System.Text.Encoding.UTF8.GetString(text).TrimEnd('\0');

    [LibraryImport(RdKafkaLibrary.Name)]
    private static partial nint rd_kafka_conf_new();

    [LibraryImport(RdKafkaLibrary.Name, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int rd_kafka_conf_set(
        nint configuration,
        string name,
        string value,
        [Out] byte[] error,
        nuint errorSize
    );

    [LibraryImport(RdKafkaLibrary.Name)]
    private static partial nint rd_kafka_new(int type, nint configuration, [Out] byte[] error, nuint errorSize);

    [LibraryImport(RdKafkaLibrary.Name)]
    private static partial void rd_kafka_conf_set_events(nint configuration, int events);

    [LibraryImport(RdKafkaLibrary.Name)]
    private static partial void rd_kafka_destroy(nint client);

    [LibraryImport(RdKafkaLibrary.Name)]
    private static partial int rd_kafka_poll(RdKafkaClient client, int timeoutMs);

    [LibraryImport(RdKafkaLibrary.Name)]
    private static partial int rd_kafka_metadata(
        RdKafkaClient client,
        int allTopics,
        nint topic,
        out nint metadata,
        int timeoutMs
    );

    [LibraryImport(RdKafkaLibrary.Name)]
    private static partial void rd_kafka_metadata_destroy(nint metadata);

    [LibraryImport(RdKafkaLibrary.Name)]
    private static partial nint rd_kafka_queue_new(RdKafkaClient client);

    [LibraryImport(RdKafkaLibrary.Name)]
    private static partial nint rd_kafka_queue_poll(nint queue, int timeoutMs);

    [LibraryImport(RdKafkaLibrary.Name)]
    private static partial nint rd_kafka_queue_get_main(RdKafkaClient client);

    [LibraryImport(RdKafkaLibrary.Name)]
    private static partial void rd_kafka_queue_destroy(nint queue);

    [LibraryImport(RdKafkaLibrary.Name, StringMarshalling = StringMarshalling.Utf8)]
    private static partial nint rd_kafka_TopicCollection_of_topic_names(string[] topics, nuint count);

    [LibraryImport(RdKafkaLibrary.Name)]
    private static partial void rd_kafka_TopicCollection_destroy(nint topics);

    [LibraryImport(RdKafkaLibrary.Name)]
    private static partial nint rd_kafka_AdminOptions_new(RdKafkaClient client, int request);

    [LibraryImport(RdKafkaLibrary.Name)]
    private static partial int rd_kafka_AdminOptions_set_request_timeout(
        nint options,
        int timeoutMs,
        [Out] byte[] error,
        nuint errorSize
    );

    [LibraryImport(RdKafkaLibrary.Name)]
    private static partial void rd_kafka_AdminOptions_destroy(nint options);

    [LibraryImport(RdKafkaLibrary.Name)]
    private static partial void rd_kafka_DescribeTopics(RdKafkaClient client, nint topics, nint options, nint queue);

    [LibraryImport(RdKafkaLibrary.Name)]
    private static partial int rd_kafka_event_type(nint response);

    [LibraryImport(RdKafkaLibrary.Name)]
    private static partial int rd_kafka_event_error(nint response);

    [LibraryImport(RdKafkaLibrary.Name)]
    private static partial nint rd_kafka_event_error_string(nint response);

    [LibraryImport(RdKafkaLibrary.Name)]
    private static partial void rd_kafka_event_destroy(nint response);

    [LibraryImport(RdKafkaLibrary.Name)]
    private static partial nint rd_kafka_event_DescribeTopics_result(nint response);

    [LibraryImport(RdKafkaLibrary.Name)]
    private static partial nint rd_kafka_DescribeTopics_result_topics(nint result, out nuint count);

    [LibraryImport(RdKafkaLibrary.Name)]
    private static partial nint rd_kafka_TopicDescription_name(nint topic);

    [LibraryImport(RdKafkaLibrary.Name)]
    private static partial nint rd_kafka_TopicDescription_topic_id(nint topic);

    [LibraryImport(RdKafkaLibrary.Name)]
    private static partial nint rd_kafka_TopicDescription_error(nint topic);

    [LibraryImport(RdKafkaLibrary.Name)]
    private static partial int rd_kafka_error_code(nint error);

    [LibraryImport(RdKafkaLibrary.Name)]
    private static partial nint rd_kafka_error_string(nint error);

    [LibraryImport(RdKafkaLibrary.Name)]
    private static partial nint rd_kafka_Uuid_base64str(nint id);
}
