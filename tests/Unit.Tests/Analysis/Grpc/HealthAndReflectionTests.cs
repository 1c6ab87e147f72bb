using Grpc.Reflection.V1Alpha;
using Pipeline.Helpers.Algorithms;
using Pipeline.Processors.Analysis.Grpc.Messages;
using static Grpc.Health.V1.HealthCheckResponse.Types;
using HealthProtocol = Grpc.Health.V1;

namespace Pipeline.Unit.Tests.Analysis.Grpc;

/// <summary>What the gRPC server tells of itself: whether it is ready, and what can be called.</summary>
public sealed class HealthAndReflectionTests : IAsyncLifetime
{
    GrpcServer _server = null!;

    HttpClient Client => _server.Client;

    public async ValueTask InitializeAsync() => _server = await GrpcServer.StartAsync(new MeanEngine());

    public ValueTask DisposeAsync() => _server.DisposeAsync();

    [Fact]
    public async Task Health_is_the_hosts_readiness()
    {
        async Task<(bool, ServingStatus)> AskAsync(string service) =>
            (
                (await Client.CallAsync("analytics.AnalyticsEngine/HealthCheck", new HealthCheckRequest()))
                    .Read(HealthCheckResponse.Parser)
                    .Healthy,
                (
                    await Client.CallAsync(
                        "grpc.health.v1.Health/Check",
                        new HealthProtocol.HealthCheckRequest { Service = service }
                    )
                )
                    .Read(HealthProtocol.HealthCheckResponse.Parser)
                    .Status
            );
        Assert.Equal((true, ServingStatus.Serving), await AskAsync(""));
        _server.IsReady = false;
        Assert.Equal((false, ServingStatus.NotServing), await AskAsync("analytics.AnalyticsEngine"));
        Assert.Equal(
            "5",
            (
                await Client.CallAsync(
                    "grpc.health.v1.Health/Check",
                    new HealthProtocol.HealthCheckRequest { Service = "no.Such" }
                )
            ).Status
        );
    }

    [Fact]
    public async Task Health_can_be_watched()
    {
        using var response = await Client.SendAsync(
            GrpcWire.Request("grpc.health.v1.Health/Watch", new ByteArrayContent(GrpcWire.Frame([]))),
            HttpCompletionOption.ResponseHeadersRead
        );
        using var body = await response.Content.ReadAsStreamAsync();
        var message = new byte[7];
        await body.ReadExactlyAsync(message);
        Assert.Equal(
            GrpcWire.Frame(new HealthProtocol.HealthCheckResponse { Status = ServingStatus.Serving }),
            message
        );
        _server.IsReady = false;
        await body.ReadExactlyAsync(message);
        Assert.Equal(
            GrpcWire.Frame(new HealthProtocol.HealthCheckResponse { Status = ServingStatus.NotServing }),
            message
        );
    }

    [Theory]
    [InlineData("v1")]
    [InlineData("v1alpha")]
    public async Task Services_and_messages_can_be_found(string version)
    {
        var asked = new[]
        {
            new ServerReflectionRequest { ListServices = "*" },
            new ServerReflectionRequest { FileContainingSymbol = "analytics.AnalyticsEngine.Analyze" },
            new ServerReflectionRequest { FileContainingSymbol = "analytics.AnalyzeRequest" },
            new ServerReflectionRequest { FileByFilename = "analytics.proto" },
            new ServerReflectionRequest { FileContainingSymbol = "no.Such" },
        };
        var answer = await Client.CallAsync(
            $"grpc.reflection.{version}.ServerReflection/ServerReflectionInfo",
            [.. asked.SelectMany(r => GrpcWire.Frame(r))]
        );
        var answers = answer.Messages.Select(ServerReflectionResponse.Parser.ParseFrom).ToList();
        Assert.Equal(
            [
                "analytics.AnalyticsEngine",
                "grpc.health.v1.Health",
                "grpc.reflection.v1alpha.ServerReflection",
                "grpc.reflection.v1.ServerReflection",
            ],
            answers[0].ListServicesResponse.Service.Select(s => s.Name)
        );
        Assert.All(answers[1..4], a =>
            Assert.Equal(
                AnalyticsReflection.Descriptor.SerializedData,
                a.FileDescriptorResponse.FileDescriptorProto.Single()
            )
        );
        Assert.Equal(5, answers[4].ErrorResponse.ErrorCode);
    }
}
