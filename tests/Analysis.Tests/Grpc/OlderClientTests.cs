using Google.Protobuf.Reflection;
using Pipeline.Helpers.Algorithms;
using Pipeline.Processors.Analysis.Grpc.Messages;

namespace Pipeline.Analysis.Tests.Grpc;

/// <summary>
/// Clients of the legacy engine use different names. A separate .proto file has those names with the same field
/// numbers.
/// </summary>
public sealed class OlderClientTests
{
    [Fact]
    public void Both_proto_files_have_the_same_wire_format()
    {
        var (ours, theirs) = (AnalyticsReflection.Descriptor, Analytics.AnalyticsReflection.Descriptor);
        Assert.Equal(ours.Services.Single().Methods.Select(Shape), theirs.Services.Single().Methods.Select(Shape));
        Assert.Equal("analytics.AnalyticsEngine", theirs.Services.Single().FullName);
    }

    static string Shape(MethodDescriptor method) =>
        $"{method.Name} {method.IsServerStreaming} {Shape(method.InputType)} {Shape(method.OutputType)}";

    /// <summary>Describes the numbers and types of all fields, without their names.</summary>
    static string Shape(MessageDescriptor message) =>
        string.Join(
            ' ',
            message
                .Fields.InFieldNumberOrder()
                .Select(f =>
                    $"{f.FieldNumber}:{f.FieldType}:{f.IsRepeated}:{f.HasPresence}"
                    + (f.FieldType == FieldType.Message ? $"({Shape(f.MessageType)})" : "")
                )
        );

    [Fact]
    public async Task The_documented_legacy_client_runs_unchanged()
    {
        await GrpcClientTests.SkipWithoutGrpcioAsync();
        var (stubs, engine) = (Path.GetTempFileName(), new MeanEngine());
        await using var server = await GrpcServer.StartAsync(engine);
        try
        {
            await File.WriteAllBytesAsync(
                stubs,
                Analytics.AnalyticsReflection.Descriptor.SerializedData.ToByteArray(),
                TestContext.Current.CancellationToken
            );
            var (exit, output) = await GrpcClientTests.RunAsync(
                GrpcClientTests.Python,
                ["-B", Repository.Fixture("grpc/older.py"), server.Http2.Authority, stubs]
            );
            Assert.True(exit == 0 && output.TrimEnd().EndsWith("all is well", StringComparison.Ordinal), output);
        }
        finally
        {
            File.Delete(stubs);
        }
    }
}
