using System.Text.Json;
using Google.Protobuf;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.WebUtilities;
using Pipeline.Analysis.Grpc;
using Pipeline.Analysis.Http;
using Pipeline.Analysis.Python;
using Pipeline.Contracts.Analysis;
using Pipeline.Helpers.Fuzzing;
using Pipeline.Processors.Analysis.Grpc.Messages;

namespace Pipeline.Unit.Tests.Analysis.Fuzzing;

/// <summary>Any request to the engine and any frame from a worker is either parsed or rejected.</summary>
public sealed class RequestFuzzTests
{
    [Fact]
    public Task Any_query_string_of_a_float64_request_is_parsed_or_rejected() =>
        Fuzz.TextAsync(
            [
                "algorithm=mean&request_id=r&parameters={\"a\":[1,null]}&options={\"timeout_ms\":5000}",
                "algorithm=correlation&columns=3",
                "algorithm=correlation&columns=a,b,%C3%A9",
            ],
            text =>
            {
                try
                {
                    var read = Float64Request.Read(new QueryCollection(QueryHelpers.ParseQuery(text)));
                    Assert.InRange(read.ColumnCount, 1, AnalysisLimits.ColumnsMax);
                    Assert.NotEmpty(read.Request.Algorithm);
                    return true;
                }
                catch (AnalysisException e)
                {
                    Assert.NotEmpty(e.Fault.Message);
                    return false;
                }
            }
        );

    static readonly JsonElement Schema = JsonDocument
        .Parse(
            """{"properties":{"k":{"type":"integer"},"x":{"type":"number"},"flag":{"type":"boolean"},"list":{"type":"array"},"map":{"anyOf":[{"type":"object"},{"type":"null"}]},"text":{"type":"string"}}}"""
        )
        .RootElement;

    /// <summary>
    /// gRPC parameters are strings. Each is converted to the type that the algorithm expects, or is rejected.
    /// </summary>
    [Fact]
    public Task Any_gRPC_message_is_parsed_or_rejected()
    {
        var request = new AnalyzeRequest
        {
            RequestId = "r",
            Algorithm = "mean",
            Data = { 1, 2.5, double.NaN },
            Params =
            {
                ["k"] = "2.0",
                ["x"] = "1e3",
                ["flag"] = "True",
                ["list"] = """[1,"\u00e9"]""",
                ["map"] = """{"a":{"b":null}}""",
                ["text"] = "é",
            },
        };
        var columns = new AnalyzeRequest { Algorithm = "correlation" };
        columns.Columns.Add(new Column { Name = "a", Values = { 1, 2 } });
        return Fuzz.BytesAsync([request.ToByteArray(), columns.ToByteArray()], bytes =>
        {
            try
            {
                var read = AnalyzeRequest.Parser.ParseFrom(bytes);
                AnalyticsInputs.Read(read, null);
                if (AnalyticsParameters.Read(read.Params, Schema) is { } parameters)
                    AssertReadable(parameters);
                return true;
            }
            catch (Exception e) when (e is InvalidProtocolBufferException or AnalysisException)
            {
                return false;
            }
        });
    }

    /// <summary>Reads every string, which throws if the string contains an unpaired surrogate.</summary>
    static void AssertReadable(JsonElement json)
    {
        if (json.ValueKind == JsonValueKind.String)
            Assert.NotNull(json.GetString());
        else if (json.ValueKind == JsonValueKind.Array)
            Assert.All(json.EnumerateArray(), AssertReadable);
        else if (json.ValueKind == JsonValueKind.Object)
            Assert.All(json.EnumerateObject(), field =>
            {
                Assert.NotNull(field.Name);
                AssertReadable(field.Value);
            });
    }

    [Fact]
    public Task Any_frame_prefix_from_a_worker_is_parsed_or_rejected()
    {
        var prefix = new byte[FramePrefix.Bytes];
        new FramePrefix(FrameType.Result, 10, 8).Write(prefix);
        return Fuzz.BytesAsync(
            [prefix],
            bytes =>
            {
                Array.Resize(ref bytes, FramePrefix.Bytes);
                try
                {
                    var read = FramePrefix.Read(bytes);
                    Assert.InRange(read.TotalBytes, FramePrefix.Bytes, FramePrefix.Bytes + (17 << 20));
                    var written = new byte[FramePrefix.Bytes];
                    read.Write(written);
                    Assert.Equal(bytes, written);
                    return true;
                }
                catch (FrameException)
                {
                    return false;
                }
            },
            inputs: 5000
        );
    }
}
