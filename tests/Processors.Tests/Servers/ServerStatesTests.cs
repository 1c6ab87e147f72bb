using System.Net;
using System.Net.Sockets;
using Confluent.Kafka;
using Pipeline.Hosting.Health;
using Pipeline.Processors.Retries.RabbitMq;
using Pipeline.Processors.Servers;
using Pipeline.Support;

namespace Pipeline.Processors.Tests.Servers;

public sealed class ServerStatesTests
{
    static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Kafka_tells_the_disk_of_each_log_directory_where_it_wants_no_password()
    {
        TestServers.NeedsRealKafka("log directories");
        var kafka = new KafkaOptions { BootstrapServers = TestServers.Kafka };
        using var admin = new AdminClientBuilder(kafka.CreateAdminConfig()).Build();
        var states = await new KafkaStateReader(kafka, new(admin)).ReadAsync(Stop);
        Assert.NotEmpty(states);
        Assert.All(states, s =>
            Assert.True(s is { Problem: null, FreeBytes: > 0 } && s.TotalBytes > s.FreeBytes, s.ToString())
        );

        kafka.Client["security.protocol"] = "SASL_SSL";
        states = await new KafkaStateReader(kafka, new(admin)).ReadAsync(Stop);
        Assert.All(states, s => Assert.Equal((null, true), (s.FreeBytes, s.Problem?.Contains("SASL"))));
    }

    [Fact]
    public async Task A_broker_that_does_not_answer_in_time_is_named_and_ends_no_other_answer()
    {
        using var silent = new TcpListener(IPAddress.Loopback, 0);
        silent.Start();
        var address = (IPEndPoint)silent.LocalEndpoint;
        using var deadline = new CancellationTokenSource();
        var asked = new KafkaStateReader(new KafkaOptions(), null!).ReadAsync(
            new BrokerMetadata(1, $"{address.Address}", address.Port),
            deadline.Token
        );
        using var _ = await silent.AcceptTcpClientAsync(Stop);
        await deadline.CancelAsync();
        Assert.Equal(
            (Dependencies.Kafka, $"{address}", "the request timed out"),
            Assert.Single(await asked) is var state ? (state.Server, state.Address, state.Problem) : default
        );
    }

    [Fact]
    [Slow]
    public async Task RabbitMQ_tells_version_and_disk_by_its_management_API_and_one_that_refuses_is_named()
    {
        await using var server = await OwnRabbit.StartAsync(withManagement: true);
        var options = new RabbitMqOptions { Uri = server.Uri, ManagementUrl = server.ManagementUrl };
        var state = await Until.DoneAsync(
            "it has looked at its disk",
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
        return await ServerStates.ReadAsync([rabbit], TimeProvider.System, Stop);
    }
}
