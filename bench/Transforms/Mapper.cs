using System.Diagnostics;
using Confluent.Kafka;
using Confluent.Kafka.Admin;

namespace Pipeline.Benchmarks.Transforms;

/// <summary>Pipeline or Redpanda Connect, while it maps a topic to an events topic of its own.</summary>
/// <param name="hosts">Null for the peer.</param>
sealed class Mapper(Servers servers, string eventsTopic, HostProcess process, TransformHosts? hosts) : IAsyncDisposable
{
    readonly IAdminClient _admin = new AdminClientBuilder(
        new AdminClientConfig { BootstrapServers = servers.Kafka }
    ).Build();

    public string Name => hosts is null ? "Redpanda Connect" : "Pipeline";

    public string EventsTopic => eventsTopic;

    public static async Task<Mapper> StartAsync(Servers servers, string topic)
    {
        var events = await servers.NewTopicAsync("mapped");
        var hosts = await TransformHosts.StartAsync(
            servers,
            events,
            "examples/python/transforms",
            new()
            {
                ["Pipeline__Processors__Roles"] = "analysis",
                ["Pipeline__Kafka__MappedTopics__0__Name"] = topic,
                ["Pipeline__Kafka__MappedTopics__0__Transform"] = "backend",
            }
        );
        return new(servers, events, hosts.Processor, hosts);
    }

    public static async Task<Mapper> StartPeerAsync(Servers servers, string topic)
    {
        var events = await servers.NewTopicAsync("mapped");
        var process = HostProcess.Peer(
            servers,
            $"{servers.Repository}/bench/Transforms/redpanda-connect.yaml",
            new()
            {
                ["KAFKA"] = servers.Kafka,
                ["TOPIC"] = topic,
                ["EVENTS_TOPIC"] = events,
                // Rarer garbage collections make it faster, at the cost of memory.
                ["GOGC"] = "400",
            }
        );
        return new(servers, events, process!, hosts: null);
    }

    /// <summary>The CPU time of the process and its Python workers, and for Pipeline also of PostgreSQL.</summary>
    public async Task<double> CpuSecondsAsync() =>
        StoreCpu.OfProcessTree(process.Id) + (hosts is null ? 0 : await hosts.Database.CpuSecondsAsync());

    /// <summary>Measures from the first events in the topic until it has this many.</summary>
    /// <returns>The records per second, and the CPU time per record.</returns>
    public async Task<(double Rate, double CpuUs)> MeasureAsync(int count)
    {
        var first = await WaitForAsync(1);
        var (clock, cpu) = (Stopwatch.StartNew(), await CpuSecondsAsync());
        var records = await WaitForAsync(count) - first;
        return (records / clock.Elapsed.TotalSeconds, (await CpuSecondsAsync() - cpu) * 1e6 / records);
    }

    /// <returns>The sum of the events topic's end offsets, once it has reached the count.</returns>
    public async Task<long> WaitForAsync(int count)
    {
        var ends = Enumerable
            .Range(0, Servers.Partitions)
            .Select(p => new TopicPartitionOffsetSpec
            {
                TopicPartition = new(eventsTopic, p),
                OffsetSpec = OffsetSpec.Latest(),
            });
        for (var progress = new Progress(); progress.Alive; await Task.Delay(100))
        {
            var offsets = (await _admin.ListOffsetsAsync(ends)).ResultInfos;
            var produced = offsets.Sum(o => o.TopicPartitionOffsetError.Offset.Value);
            if (produced >= count)
                return produced;
            progress.Note(produced);
        }
        throw new TimeoutException($"{Name} stopped before {count} events:\n{process.LastLines}");
    }

    public async ValueTask DisposeAsync()
    {
        _admin.Dispose();
        await (hosts?.DisposeAsync() ?? process.DisposeAsync());
        await servers.DropTopicAsync(eventsTopic);
    }
}
