using System.Net;
using System.Net.Sockets;
using Confluent.Kafka;
using Pipeline.Hosting.Health;
using Pipeline.Operations.Health;
using Pipeline.Processors.Retries.RabbitMq;
using Pipeline.Processors.Servers;
using Pipeline.Support;

namespace Pipeline.Processors.Tests.Servers;

public sealed class ServerStatesTests
{
    static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Kafka_reports_the_disk_space_of_each_log_directory_unless_it_requires_SASL()
    {
        TestServers.NeedsRealKafka("log directories");
        var kafka = new KafkaOptions { BootstrapServers = TestServers.Kafka };
        using var admin = new AdminClientBuilder(kafka.CreateAdminConfig()).Build();
        var states = await new KafkaStateReader(kafka, new(admin)).ReadAsync(Cancellation);
        Assert.NotEmpty(states);
        Assert.All(states, s =>
            Assert.True(s is { Problem: null, FreeBytes: > 0 } && s.TotalBytes > s.FreeBytes, s.ToString())
        );

        kafka.Client["security.protocol"] = "SASL_SSL";
        states = await new KafkaStateReader(kafka, new(admin)).ReadAsync(Cancellation);
        Assert.All(states, s => Assert.Equal((null, true), (s.FreeBytes, s.Problem?.Contains("SASL"))));
    }

    [Fact]
    public async Task A_broker_that_times_out_is_reported_as_a_problem_without_an_exception()
    {
        using var silent = new TcpListener(IPAddress.Loopback, 0);
        silent.Start();
        var address = (IPEndPoint)silent.LocalEndpoint;
        using var deadline = new CancellationTokenSource();
        var reading = new KafkaStateReader(new KafkaOptions(), null!).ReadAsync(
            new BrokerMetadata(1, $"{address.Address}", address.Port),
            deadline.Token
        );
        using var _ = await silent.AcceptTcpClientAsync(Cancellation);
        await deadline.CancelAsync();
        Assert.Equal(
            (Dependencies.Kafka, $"{address}", "the request timed out"),
            Assert.Single(await reading) is var state ? (state.Server, state.Address, state.Problem) : default
        );
    }

    [Fact]
    [Release]
    public async Task The_RabbitMQ_management_API_gives_version_and_disk_space_and_a_401_is_reported()
    {
        await using var server = await OwnRabbit.StartAsync(withManagement: true);
        var options = new RabbitMqOptions { Uri = server.Uri, ManagementUrl = server.ManagementUrl };
        var state = await Until.DoneAsync(
            "RabbitMQ has measured its free disk space",
            async () => Assert.Single(await ReadAsync(options)),
            s => s.FreeBytes > 0
        );
        Assert.True(state is { Problem: null, FreeBytesMin: > 0, Version: ['3' or '4', '.', ..] }, state.ToString());

        options.Uri = server.Uri.Replace("secret", "wrong", StringComparison.Ordinal);
        Assert.Equal("the management API returned HTTP 401", Assert.Single(await ReadAsync(options)).Problem);
        options.ManagementUrl = "";
        Assert.Equal(
            (Dependencies.RabbitMq, null, null),
            Assert.Single(await ReadAsync(options)) is var silent
                ? (silent.Server, silent.FreeBytes, silent.Problem)
                : default
        );
    }

    static async Task<IReadOnlyList<ServerState>> ReadAsync(RabbitMqOptions options)
    {
        using var rabbit = new RabbitMqStateReader(options);
        return await new ServerStates([rabbit], TimeProvider.System).ReadAsync(Cancellation);
    }
}
