using Pipeline.Contracts;

namespace Pipeline.Benchmarks.Advisor;

/// <summary>A topic with events of the trace. Several processors can read it in turn, each from its start.</summary>
sealed class EventTopic(Servers servers, string name) : IAsyncDisposable
{
    public const string FloodingTenant = "flood";

    readonly Trace _trace = new(servers.Repository, InfluxBenchmark.InOneMonth);

    int _published;

    public string Name => name;

    /// <summary>Whether all events have the same key, and so the same partition.</summary>
    public bool HasOneKey { get; set; }

    /// <summary>Whether nine of ten events belong to <see cref="FloodingTenant"/>.</summary>
    public bool IsFlooded { get; set; }

    public static async Task<EventTopic> CreateAsync(Servers servers) =>
        new(servers, await servers.NewTopicAsync("advice"));

    /// <param name="perSecond">Null for as fast as possible.</param>
    public async Task PublishAsync(int count, int? perSecond = null, CancellationToken cancellationToken = default)
    {
        using var producer = RawProducer.Build(servers.Kafka);
        using var tenths = new PeriodicTimer(TimeSpan.FromMilliseconds(100));
        for (var i = 0; i < count && !cancellationToken.IsCancellationRequested; i++)
        {
            if (i % (perSecond / 10) == 0)
                await tenths.WaitForNextTickAsync(CancellationToken.None);
            var tenant = IsFlooded && i % 10 > 0 ? FloodingTenant : "default";
            var now = DateTimeOffset.UtcNow.ToUnixTimeMilliseconds();
            var template = new IngestHeader.Template(now, tenant, "bench", null, "bench", "1.0.0");
            var header = new byte[template.Length(0)];
            template.Write(0, header);
            RawProducer.Produce(
                producer,
                name,
                _trace.User(HasOneKey ? 0 : i),
                _trace.Event(_published++, 7),
                header,
                null
            );
        }
        producer.Flush(TimeSpan.FromMinutes(2));
    }

    public ValueTask DisposeAsync() => new(servers.DropTopicAsync(name));
}
