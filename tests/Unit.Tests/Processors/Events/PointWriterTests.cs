using System.Net;
using System.Net.Sockets;
using System.Text;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging.Abstractions;
using Npgsql;
using Pipeline.Contracts.Events;
using Pipeline.Helpers.Samples;
using Pipeline.Hosting.Health;
using Pipeline.Operations.Tenants;
using Pipeline.Processors;
using Pipeline.Processors.Consuming;
using Pipeline.Processors.DeadLetters;
using Pipeline.Processors.Events;
using Pipeline.Processors.Retries;
using Pipeline.Sinks.DeadLetters;
using Pipeline.Sinks.Influx;
using Pipeline.Sinks.Offsets;
using Pipeline.Sinks.Postgres.Schema;
using static Pipeline.Helpers.Samples.Records;

namespace Pipeline.Unit.Tests.Processors.Events;

public sealed class PointWriterTests
{
    static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Counts_from_before_a_failed_write_are_kept()
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        // The batch and its first half are too large, and a quarter is stored. Then the server becomes unavailable.
        var server = RespondAsync(
            listener,
            "413 Payload Too Large",
            "413 Payload Too Large",
            "204 No Content",
            "503 Service Unavailable"
        );
        await using var services = new ServiceCollection().AddMetrics().BuildServiceProvider();
        var metrics = ActivatorUtilities.CreateInstance<ProcessorMetrics>(services, TimeProvider.System);
        await using var database = NpgsqlDataSource.Create("Host=127.0.0.1;Port=1");
        using var deadLetters = new DeadLetterWriter(database);
        using var influx = new InfluxWriter(new InfluxOptions { Url = new Uri($"http://{listener.LocalEndpoint}/") });
        var writer = new PointWriter(
            new InfluxPoints(
                influx,
                new TenantPointWriter(
                    influx,
                    new PointBuckets(database),
                    new BucketFailures(TimeProvider.System, NullLogger<BucketFailures>.Instance)
                ),
                TestBreaker.New(Dependencies.Influx)
            ),
            new DeadLetterStore(
                deadLetters,
                TestBreaker.New(Dependencies.Postgres),
                SchemaReady.Completed,
                ActivatorUtilities.CreateInstance<RetryMetrics>(services),
                metrics
            ),
            metrics
        );
        var counted = PartitionCounts.None;
        await Assert.ThrowsAsync<InfluxUnavailableException>(() =>
            writer.WriteAsync(
                new ConsumerPartition("events-influx", "t", "id", 0),
                Points(4),
                new PointRange("default", 0, 4),
                counts => counted += counts,
                Cancellation
            )
        );
        Assert.Equal(new PartitionCounts(HalvedWrites: 2), counted);
        await server;
    }

    static PointBatch Points(int n)
    {
        var record = new EventRecordReader(new TopicOptions { Name = "t" }, "id", TimeProvider.System);
        var points = new PointBatch(new(new Dictionary<string, AdmittedFields>(), TimeProvider.System));
        for (var i = 0; i < n; i++)
        {
            var read = Record(
                i,
                """{"event_type":"performance","timestamp":"2024-01-01T00:00:00Z","user_id":"u","project_id":"p","data":{"fps":60}}""".Bytes()
            );
            Assert.Equal(EventFault.None, record.Read(read));
            points.Add(i, record);
        }
        return points;
    }

    /// <summary>Reads each request on its own connection and sends the next status.</summary>
    static async Task RespondAsync(TcpListener listener, params string[] statuses)
    {
        foreach (var status in statuses)
        {
            using var client = await listener.AcceptTcpClientAsync(Cancellation);
            await using var stream = client.GetStream();
            using var reader = new StreamReader(stream, Encoding.UTF8, leaveOpen: true);
            var left = 0;
            while (await reader.ReadLineAsync(Cancellation) is { Length: > 0 } line)
                if (line.StartsWith("Content-Length:", StringComparison.OrdinalIgnoreCase))
                    left = int.Parse(line.Split(':')[1], System.Globalization.CultureInfo.InvariantCulture);
            var body = new char[left];
            await reader.ReadBlockAsync(body, Cancellation);
            await stream.WriteAsync(
                Encoding.ASCII.GetBytes(
                    $"HTTP/1.1 {status}\r\nConnection: close\r\n{(status.StartsWith("204", StringComparison.Ordinal) ? "" : "Content-Length: 0\r\n")}\r\n"
                ),
                Cancellation
            );
        }
    }
}
