using Grpc.Reflection.V1Alpha;
using Pipeline.Helpers.Algorithms;
using Pipeline.Processors.Analysis.Grpc.Messages;
using static Grpc.Health.V1.HealthCheckResponse.Types;
using HealthProtocol = Grpc.Health.V1;

namespace Pipeline.Unit.Tests.Analysis.Grpc;

/// <summary>Tests the gRPC health and reflection services.</summary>
public sealed class HealthAndReflectionTests : IAsyncLifetime
{
    GrpcServer _server = null!;

    HttpClient Client => _server.Client;

    public async ValueTask InitializeAsync() => _server = await GrpcServer.StartAsync(new MeanEngine());

    public ValueTask DisposeAsync() => _server.DisposeAsync();

    [Fact]
    public async Task The_health_check_reports_the_readiness_of_the_host()
    {
        async Task<(bool, ServingStatus)> CheckHealthAsync(string service) =>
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
        Assert.Equal((true, ServingStatus.Serving), await CheckHealthAsync(""));
        _server.IsReady = false;
        Assert.Equal((false, ServingStatus.NotServing), await CheckHealthAsync("analytics.AnalyticsEngine"));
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
    public async Task The_health_watch_streams_readiness_changes()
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
    public async Task Reflection_lists_the_services_and_finds_the_proto_file(string version)
    {
        var requests = new[]
        {
            new ServerReflectionRequest { ListServices = "*" },
            new ServerReflectionRequest { FileContainingSymbol = "analytics.AnalyticsEngine.Analyze" },
            new ServerReflectionRequest { FileContainingSymbol = "analytics.AnalyzeRequest" },
            new ServerReflectionRequest { FileByFilename = "analytics.proto" },
            new ServerReflectionRequest { FileContainingSymbol = "no.Such" },
        };
        var reply = await Client.CallAsync(
            $"grpc.reflection.{version}.ServerReflection/ServerReflectionInfo",
            [.. requests.SelectMany(r => GrpcWire.Frame(r))]
        );
        var responses = reply.Messages.Select(ServerReflectionResponse.Parser.ParseFrom).ToList();
        Assert.Equal(
            [
                "analytics.AnalyticsEngine",
                "grpc.health.v1.Health",
                "grpc.reflection.v1alpha.ServerReflection",
                "grpc.reflection.v1.ServerReflection",
            ],
            responses[0].ListServicesResponse.Service.Select(s => s.Name)
        );
        Assert.All(responses[1..4], a =>
            Assert.Equal(
                AnalyticsReflection.Descriptor.SerializedData,
                a.FileDescriptorResponse.FileDescriptorProto.Single()
            )
        );
        Assert.Equal(5, responses[4].ErrorResponse.ErrorCode);
    }
}
