using System.IO.Pipelines;
using Google.Protobuf;
using Pipeline.Analysis.Grpc;
using Pipeline.Contracts.Analysis;
using Pipeline.Helpers.Algorithms;
using Pipeline.Processors.Analysis.Grpc.Messages;

namespace Pipeline.Unit.Tests.Analysis.Grpc;

public sealed class DataFieldReaderTests
{
    const string Analyze = "analytics.AnalyticsEngine/Analyze";

    static AnalyzeRequest Large(string algorithm, int first = 0) =>
        new()
        {
            RequestId = "a",
            Algorithm = algorithm,
            Data = { Enumerable.Range(first, 10_000).Select(i => i / 7.0) },
            Options = new() { TimeoutMs = 60_000 },
        };

    [Theory]
    [InlineData("")]
    [InlineData("2a020801")] // Options.
    [InlineData("19000000000000f03f")] // One unpacked value.
    [InlineData("1a08000000000000f03f")] // One packed value.
    public async Task Values_keep_their_order_in_any_layout_of_fields(string firstField)
    {
        var engine = new MeanEngine();
        await using var server = await GrpcServer.StartAsync(engine);
        byte[] message =
        [
            .. Convert.FromHexString(firstField),
            .. Large("mean").ToByteArray(),
            .. Large("mean", 5).ToByteArray(),
        ];
        Assert.Equal("0", (await server.Client.CallAsync(Analyze, GrpcWire.Frame(message))).Status);
        Assert.Equal(
            AnalyzeRequest.Parser.ParseFrom(message).Data,
            ((ValuesInput)engine.Last!.Input!).Values.ToArray()
        );
        Assert.Equal(("a", 60_000), (engine.Last.RequestId, engine.Last.Options.TimeoutMs));
    }

    [Fact]
    public async Task A_large_body_that_is_too_short_or_too_long_is_rejected()
    {
        var engine = new MeanEngine();
        await using var server = await GrpcServer.StartAsync(engine);
        var frame = GrpcWire.Frame(Large("mean"));
        foreach (var body in (byte[][])[frame[..5], frame[..100], frame[..50_000], frame[..^1], [.. frame, 0]])
            Assert.Equal("13", (await server.Client.CallAsync(Analyze, body)).Status);
        Assert.Null(engine.Last);
    }

    [Theory]
    [InlineData(AnalysisFaultCode.Timeout)]
    [InlineData(AnalysisFaultCode.Cancelled)]
    internal async Task Later_calls_do_not_overwrite_values_that_a_kernel_may_still_read(AnalysisFaultCode fault)
    {
        var engine = new MeanEngine();
        await using var server = await GrpcServer.StartAsync(engine);
        var request = Large($"{fault}");
        await server.Client.CallAsync(Analyze, request);
        var input = (ValuesInput)engine.Last!.Input!;
        for (var i = 1; i <= 20; i++)
            await server.Client.CallAsync(Analyze, Large("mean", i));
        Assert.Equal(request.Data, input.Values.ToArray());
    }

    [Fact]
    public async Task Damaged_messages_are_read_as_the_generated_parser_reads_them()
    {
        var (original, extracted) = (Large("mean").ToByteArray(), 0);
        for (var seed = 0; seed < 1000; seed++)
        {
            var (random, message, data) = (new Random(seed), original.ToArray(), new DataFieldReader());
            for (var i = random.Next(3); i >= 0; i--)
                message[random.Next(20)] ^= (byte)(1 << random.Next(8));
            var body = PipeReader.Create(
                new MemoryStream(GrpcWire.Frame(message)),
                new(bufferSize: random.Next(1, 5000))
            );
            using var rest = new MemoryStream();
            await (await data.ExtractAsync(body, message.Length, CancellationToken.None)).CopyToAsync(rest);
            Assert.True(Equals(Parse([], message), Parse(data.Values.ToArray(), rest.ToArray()[5..])), $"seed {seed}");
            extracted += data.Values.IsEmpty ? 0 : 1;
        }
        Assert.InRange(extracted, 100, 900);
    }

    static ByteString? Parse(double[] firstValues, byte[] message)
    {
        try
        {
            var request = new AnalyzeRequest { Data = { firstValues } };
            request.MergeFrom(message);
            return request.ToByteString();
        }
        catch (InvalidProtocolBufferException)
        {
            return null;
        }
    }
}
