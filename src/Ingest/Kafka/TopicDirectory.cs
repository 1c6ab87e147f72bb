using Npgsql;
using Pipeline.Operations.Instances;
using Pipeline.Sinks.Postgres;

namespace Pipeline.Ingest.Kafka;

/// <summary>Lists the installation's topics. Ingest's settings name only those that it writes to.</summary>
sealed class TopicDirectory(KafkaOptions kafka, InstanceStore instances, NpgsqlDataSource database, TimeProvider clock)
{
    public static readonly TimeSpan PostgresTimeout = TimeSpan.FromSeconds(4);

    const string ConsumedSql =
        "SELECT DISTINCT topic FROM pipeline.offsets WHERE consumer = 'events-postgres' AND closed_at IS NULL";

    volatile List<TopicUse> _ofProcessors = [];

    /// <summary>While PostgreSQL is unavailable, the processors' topics are the last known ones.</summary>
    public async Task<List<TopicUse>> ListAsync(CancellationToken cancellationToken)
    {
        try
        {
            _ofProcessors = await ReadAsync(cancellationToken).WaitAsync(PostgresTimeout, clock, cancellationToken);
        }
        catch (Exception e) when (e is TimeoutException || StoreErrors.TryLog(e))
        {
            // Keep the previous list.
        }
        TopicUse[] own = [new(kafka.EventsTopic, TopicUse.Events), new(kafka.RequestsTopic, TopicUse.Jobs)];
        return [.. own.Union(_ofProcessors.OrderBy(topic => topic.Name, StringComparer.Ordinal))];
    }

    async Task<List<TopicUse>> ReadAsync(CancellationToken cancellationToken)
    {
        var topics = (await instances.ListAsync(cancellationToken)).SelectMany(i => i.Heartbeat.Topics ?? []).ToList();
        if (topics.Exists(topic => topic.Holds == TopicUse.Events))
            return topics;
        // Stopped processors have no heartbeat, but their topics' backlog still grows.
        var consumed = await database.Command(ConsumedSql).ToListAsync<string>(cancellationToken);
        return [.. topics, .. consumed.Select(name => new TopicUse(name, TopicUse.Events))];
    }
}
