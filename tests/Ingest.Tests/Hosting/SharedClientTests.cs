using Confluent.Kafka;
using Pipeline.Hosting.Kafka;
using Pipeline.Support;

namespace Pipeline.Ingest.Tests.Hosting;

public sealed class SharedClientTests
{
    static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);

    static IAdminClient CreateAdmin() =>
        new AdminClientBuilder(new AdminClientConfig { BootstrapServers = TestServers.Kafka }).Build();

    [Fact]
    public void An_idle_client_is_disposed_at_once()
    {
        var admin = CreateAdmin();
        var shared = new SharedClient<IAdminClient>(admin);

        shared.Dispose();
        shared.Dispose();

        Assert.Throws<ObjectDisposedException>(() => admin.GetMetadata(Timeout));
    }

    [Fact]
    public void A_client_stays_alive_until_the_last_running_call_ends()
    {
        var admin = CreateAdmin();
        var shared = new SharedClient<IAdminClient>(admin);

        var metadata = shared.Use(client =>
        {
            Assert.Throws<TimeoutException>(() =>
                shared.Use<int>(_ =>
                {
                    shared.Dispose();
                    throw new TimeoutException();
                })
            );
            Assert.Throws<ObjectDisposedException>(() => shared.Use(_ => 0));
            return client.GetMetadata(Timeout);
        });

        Assert.NotEmpty(metadata.Brokers);
        Assert.Throws<ObjectDisposedException>(() => admin.GetMetadata(Timeout));
    }

    [Fact]
    public async Task Disposing_a_producer_lets_a_request_to_an_unreachable_broker_fail_normally()
    {
        var producer = new LastingProducer<Null, Null>(
            () => new(new ProducerConfig { BootstrapServers = "127.0.0.1:1" }),
            Timeout,
            _ => { }
        );
        var native = producer.Client;
        var started = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var request = Task.Run(() =>
            producer.Use(client =>
            {
                using var admin = new DependentAdminClientBuilder(client.Handle).Build();
                started.SetResult();
                return admin.GetMetadata("events", TimeSpan.FromSeconds(1));
            })
        );
        await started.Task;

        producer.Dispose();
        producer.Flush(TestContext.Current.CancellationToken);

        await Assert.ThrowsAsync<KafkaException>(() => request);
        Assert.Throws<ObjectDisposedException>(() => native.Flush(Timeout));
    }
}
