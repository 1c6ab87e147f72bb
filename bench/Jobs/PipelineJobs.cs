using System.Globalization;
using Confluent.Kafka;
using Npgsql;
using Pipeline.Sinks.Postgres;

namespace Pipeline.Benchmarks.Jobs;

/// <summary>A processor that runs jobs and stores their results, with its own topics and database.</summary>
sealed class PipelineJobs(Servers servers, string build, string requests, string results, string database) : IJobSystem
{
    static readonly TimeSpan Timeout = TimeSpan.FromMinutes(2);

    readonly NpgsqlDataSource _store = NpgsqlDataSource.Create(Servers.Keywords(database));

    readonly IProducer<string, string> _producer = new ProducerBuilder<string, string>(
        new ProducerConfig
        {
            BootstrapServers = servers.Kafka,
            EnableIdempotence = true,
            LingerMs = 0,
        }
    ).Build();

    readonly HostProcess _host = HostProcess.Ours(
        new Servers { Repository = build },
        "Processors",
        new()
        {
            ["Pipeline__Kafka__EventTopics__0__Name"] = requests,
            ["Pipeline__Kafka__RequestTopics__0__Name"] = requests,
            ["Pipeline__Kafka__ResultsTopic"] = results,
            ["Pipeline__Kafka__GroupPrefix"] = requests + ".",
            ["Pipeline__Postgres__ConnectionString"] = database,
            ["Pipeline__Processors__Roles"] = "analysis,results-postgres,failures",
            ["Pipeline__RabbitMq__Uri"] = servers.RabbitMq,
            ["Pipeline__RabbitMq__Prefix"] = "bench.jobs.",
            ["Pipeline__Analysis__CacheBytesMax"] = "0",
            ["Pipeline__Analysis__PythonAlgorithms"] = Path.Combine(servers.Repository, "bench", "Jobs", "algorithms"),
        }
    );

    int _sent;

    public static async Task<PipelineJobs> StartAsync(Servers servers, string build) =>
        new(
            servers,
            build,
            await servers.NewTopicAsync("requests"),
            await servers.NewTopicAsync("results"),
            await servers.NewDatabaseAsync()
        );

    public async Task<double> MeasureRateAsync(string algorithm)
    {
        var count = algorithm == "mean" ? 20_000 : 5000;
        var (start, end) = await RunAsync(algorithm, count, TimeSpan.Zero);
        return count / (end - start).TotalSeconds;
    }

    /// <summary>Uses the times at which the broker appended the results, rounded up to a millisecond.</summary>
    public async Task<double[]> MeasureLatenciesAsync(string algorithm, int count, int perSecond)
    {
        var (first, interval) = (_sent, TimeSpan.FromSeconds(1) / perSecond);
        var (start, _) = await RunAsync(algorithm, count, interval);
        var config = new ConsumerConfig
        {
            BootstrapServers = servers.Kafka,
            GroupId = results,
            EnableAutoCommit = false,
            FetchWaitMaxMs = 10,
        };
        using var consumer = new ConsumerBuilder<string, Ignore>(config).Build();
        var starts = Enumerable
            .Range(0, Servers.Partitions)
            .Select(p => new TopicPartitionTimestamp(results, p, new Timestamp(start)));
        consumer.Assign(consumer.OffsetsForTimes(starts, Timeout));
        var latencies = new Dictionary<int, double>();
        while (latencies.Count < count)
        {
            var result = consumer.Consume(Timeout).Message;
            var index = int.Parse(result.Key, CultureInfo.InvariantCulture) - first;
            latencies.TryAdd(index, (result.Timestamp.UtcDateTime - start - (interval * index)).TotalMilliseconds + 1);
        }
        return [.. latencies.Values];
    }

    /// <returns>When the first job was sent, and when the last result was stored.</returns>
    async Task<(DateTime Start, DateTime End)> RunAsync(string algorithm, int count, TimeSpan interval)
    {
        const string EndSql = """
            SELECT CASE WHEN count(*) = $2 THEN max(finished_at) END FROM control.tasks
            WHERE tenant = 'default' AND request_id >= $1 AND state = 7
            """;
        await WaitForPythonAsync();
        var (firstId, start) = ($"{_sent:D9}", DateTime.UtcNow);
        for (var i = 0; i < count; i++)
        {
            while (DateTime.UtcNow - start - (interval * i) is { Ticks: < 0 } early)
                Thread.Sleep((int)Math.Ceiling(-early.TotalMilliseconds));
            var request = $$$"""{"algorithm":"{{{algorithm}}}","input":{"values":[{{{i}}},2.5,3,-4,5]}}""";
            _producer.Produce(requests, new() { Key = $"{_sent++:D9}", Value = request });
        }
        while (DateTime.UtcNow - start < Timeout)
        {
            await Task.Delay(500);
            if (await _store.Command(EndSql, firstId, count).SingleAsync<DateTime?>(default) is { } end)
                return (start, end);
        }
        throw new TimeoutException($"The jobs did not complete:\n{_host.LastLines}");
    }

    async Task WaitForPythonAsync()
    {
        using var client = new HttpClient { BaseAddress = await _host.ListeningAsync() };
        using var deadline = new CancellationTokenSource(Timeout);
        while (_sent == 0)
        {
            using var ready = await client.GetAsync("health/ready", deadline.Token);
            using var health = await client.GetAsync("health", deadline.Token);
            if (
                ready.IsSuccessStatusCode
                && (await health.Content.ReadAsStringAsync()).Contains("\"numpy\"", StringComparison.Ordinal)
            )
                return;
            await Task.Delay(200, deadline.Token);
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _host.DisposeAsync();
        _producer.Dispose();
        await _store.DisposeAsync();
        await servers.DropTopicAsync(requests);
        await servers.DropTopicAsync(results);
        await servers.DropDatabaseAsync(database);
    }
}
