using System.Text.Json;
using Pipeline.Contracts.Analysis;
using Pipeline.Helpers.Algorithms;
using Pipeline.Processors.Analysis.Grpc.Messages;

namespace Pipeline.Unit.Tests.Analysis.Grpc;

public sealed class AnalyticsGrpcServiceTests : IAsyncLifetime
{
    const string Analyze = "analytics.AnalyticsEngine/Analyze",
        Batch = "analytics.AnalyticsEngine/BatchAnalyze";

    static readonly TimeSpan LongTimeout = TimeSpan.FromSeconds(60);

    readonly MeanEngine _engine = new();
    GrpcServer _server = null!;

    HttpClient Client => _server.Client;

    public async ValueTask InitializeAsync() => _server = await GrpcServer.StartAsync(_engine);

    public ValueTask DisposeAsync() => _server.DisposeAsync();

    async Task<AnalyzeResponse> AnalyzeAsync(AnalyzeRequest request)
    {
        var reply = await Client.CallAsync(Analyze, request);
        Assert.Equal("0", reply.Status);
        return reply.Read(AnalyzeResponse.Parser);
    }

    [Fact]
    public async Task The_documented_call_works_unchanged()
    {
        var response = await AnalyzeAsync(
            new AnalyzeRequest
            {
                RequestId = "r",
                Algorithm = "kmeans",
                Data = { 1, 2, 3, 4, 5 },
                Params = { ["k"] = "2" },
            }
        );
        Assert.Equal(("r", true, "", null), (response.RequestId, response.Success, response.Error, response.Metadata));
        Assert.Equal(3, JsonDocument.Parse(response.ResultJson).RootElement.GetProperty("mean").GetDouble());
        Assert.Equal("""{"k":2}""", _engine.Last?.Parameters?.GetRawText());
        Assert.Equal([1, 2, 3, 4, 5], Assert.IsType<ValuesInput>(_engine.Last?.Input).Values.ToArray());
        Assert.Equal(
            (AnalysisOptions.Default, "r", AnalysisPriority.Normal),
            (_engine.Last!.Options, _engine.Last.RequestId, _engine.Last.Priority)
        );
    }

    /// <summary>
    /// Protobuf can't distinguish an empty series from a missing one. With an empty series, an algorithm responds as it
    /// does over HTTP.
    /// </summary>
    [Fact]
    public async Task A_call_without_data_passes_an_empty_series()
    {
        await AnalyzeAsync(new AnalyzeRequest { Algorithm = "mean" });
        Assert.Equal(0, Assert.IsType<ValuesInput>(_engine.Last?.Input).Values.Length);
    }

    [Fact]
    public async Task Columns_and_texts_are_passed_to_the_engine_and_invalid_inputs_are_rejected()
    {
        await AnalyzeAsync(
            new AnalyzeRequest
            {
                Algorithm = "mean",
                Columns =
                {
                    new Column { Name = "x", Values = { 1, 2 } },
                    new Column { Name = "y", Values = { 3, 4 } },
                },
            }
        );
        var columns = Assert.IsType<ColumnsInput>(_engine.Last?.Input);
        Assert.Equal(["x", "y"], columns.Names);
        Assert.Equal([3, 4], columns.Columns[1].ToArray());
        await AnalyzeAsync(new AnalyzeRequest { Algorithm = "mean", Texts = { "good", "" } });
        Assert.Equal(["good", ""], Assert.IsType<TextsInput>(_engine.Last?.Input).Texts);
        foreach (
            var (request, error) in new[]
            {
                (
                    new AnalyzeRequest { Data = { 1 }, Texts = { "a" } },
                    "invalid_request: Set only one of data, columns, texts and labels_json."
                ),
                (
                    new AnalyzeRequest
                    {
                        Columns =
                        {
                            new Column { Name = "x" },
                            new Column { Name = "x" },
                        },
                    },
                    "invalid_request: Two columns are named x. Column names must be unique."
                ),
                (
                    new AnalyzeRequest { Texts = { Enumerable.Repeat("", AnalysisLimits.TextsMax + 1) } },
                    $"too_large: A request is limited to {AnalysisLimits.TextsMax} texts."
                ),
            }
        )
        {
            request.Algorithm = "mean";
            Assert.Equal(error, (await AnalyzeAsync(request)).Error);
        }
    }

    [Theory]
    [InlineData("k", "2", "2")]
    [InlineData("k", " -7 ", "-7")]
    [InlineData("k", "2.0", "2")]
    [InlineData("ratio", "0.25", "0.25")]
    [InlineData("ratio", "1e3", "1000")]
    [InlineData("fast", "true", "true")]
    [InlineData("fast", "False", "false")]
    [InlineData("label", "2", "\"2\"")]
    [InlineData("depth", "3", "3")]
    [InlineData("depth", "null", "null")]
    [InlineData("start", "[[1],[2.5]]", "[[1],[2.5]]")]
    [InlineData("more", """{"a":"b"}""", """{"a":"b"}""")]
    [InlineData("either", "5", "5")]
    [InlineData("either", "five", "\"five\"")]
    [InlineData("any", "5", "\"5\"")]
    [InlineData("unheard_of", "5", "\"5\"")]
    public async Task A_parameter_string_is_converted_to_the_type_in_the_schema(string name, string text, string json)
    {
        Assert.True(
            (await AnalyzeAsync(new AnalyzeRequest { Algorithm = "mean", Params = { [name] = text } })).Success
        );
        Assert.Equal(json, _engine.Last?.Parameters?.GetProperty(name).GetRawText());
    }

    [Theory]
    [InlineData("k", "two", "integer")]
    [InlineData("k", "2.5", "integer")]
    [InlineData("k", "1e300", "integer")]
    [InlineData("ratio", "NaN", "number")]
    [InlineData("fast", "1", "boolean")]
    [InlineData("depth", "deep", "integer or null")]
    [InlineData("start", "{}", "array")]
    [InlineData("start", "[1", "array")]
    [InlineData("more", "[]", "object")]
    public async Task A_parameter_string_of_the_wrong_type_is_an_invalid_parameters_error(
        string name,
        string text,
        string expectedType
    )
    {
        var response = await AnalyzeAsync(
            new AnalyzeRequest
            {
                RequestId = "r",
                Algorithm = "mean",
                Params = { [name] = text },
            }
        );
        Assert.Equal(
            ("r", false, "", $"invalid_parameters: {name} must be of type {expectedType}."),
            (response.RequestId, response.Success, response.ResultJson, response.Error)
        );
        Assert.Null(_engine.Last);
    }

    [Fact]
    public async Task Options_are_applied_and_missing_options_use_their_defaults()
    {
        await AnalyzeAsync(
            new AnalyzeRequest
            {
                Algorithm = "mean",
                Options = new AnalyzeOptions { TimeoutMs = 500 },
            }
        );
        Assert.Equal(new AnalysisOptions(true, true, 500), _engine.Last?.Options);
        await AnalyzeAsync(
            new AnalyzeRequest
            {
                Algorithm = "mean",
                Options = new AnalyzeOptions
                {
                    PreferNative = false,
                    AllowPython = false,
                    TimeoutMs = 0,
                },
            }
        );
        Assert.Equal(new AnalysisOptions(false, false, AnalysisLimits.TimeoutMsDefault), _engine.Last?.Options);
        var response = await AnalyzeAsync(
            new AnalyzeRequest
            {
                Algorithm = "mean",
                Data = { 1, 2 },
                Options = new AnalyzeOptions { IncludeMetadata = true },
            }
        );
        Assert.Equal(
            new AnalyzeMetadata
            {
                Implementation = "native",
                ExecutionTimeMs = 1.5,
                AlgorithmVersion = "1",
                N = 2,
                Worker = 7,
                Cached = true,
            },
            response.Metadata
        );
    }

    [Fact]
    public async Task An_invalid_request_gets_its_error_in_the_response_message()
    {
        foreach (
            var request in new AnalyzeRequest[]
            {
                new(),
                new() { Algorithm = new string('a', 129) },
                new() { Algorithm = "mean", RequestId = "a\n" },
                new()
                {
                    Algorithm = "mean",
                    Options = new AnalyzeOptions { TimeoutMs = -1 },
                },
            }
        )
            Assert.StartsWith("invalid_request: ", (await AnalyzeAsync(request)).Error, StringComparison.Ordinal);
        Assert.Equal(
            "unknown_algorithm: There is no median.",
            (await AnalyzeAsync(new AnalyzeRequest { Algorithm = "median", Params = { ["k"] = "2" } })).Error
        );
        Assert.Equal("""{"k":"2"}""", _engine.Last?.Parameters?.GetRawText());
    }

    [Theory]
    [InlineData(AnalysisFaultCode.Overloaded, "8", "overloaded")]
    [InlineData(AnalysisFaultCode.Unavailable, "14", "unavailable")]
    [InlineData(AnalysisFaultCode.Timeout, "4", "timeout")]
    [InlineData(AnalysisFaultCode.Cancelled, "1", "cancelled")]
    [InlineData(AnalysisFaultCode.WorkerCrashed, "0", "worker_crashed")]
    [InlineData(AnalysisFaultCode.MemoryLimit, "0", "memory_limit")]
    [InlineData(AnalysisFaultCode.AlgorithmFailed, "0", "algorithm_failed")]
    [InlineData(AnalysisFaultCode.NotAllowed, "0", "not_allowed")]
    [InlineData(AnalysisFaultCode.TooFewValues, "0", "too_few_values")]
    internal async Task An_error_becomes_a_gRPC_status_only_if_the_request_did_not_cause_it_and_never_in_a_batch(
        AnalysisFaultCode code,
        string status,
        string name
    )
    {
        var request = new AnalyzeRequest { RequestId = "r", Algorithm = $"{code}" };
        var reply = await Client.CallAsync(Analyze, request);
        Assert.Equal(status, reply.Status);
        Assert.Equal(
            $"{name}: As it was asked for.",
            status == "0" ? reply.Read(AnalyzeResponse.Parser).Error : reply.Message
        );
        var batch = await Client.CallAsync(
            Batch,
            new BatchRequest
            {
                Requests =
                {
                    request,
                    new AnalyzeRequest { RequestId = "s", Algorithm = "mean" },
                },
            }
        );
        Assert.Equal("0", batch.Status);
        var responses = batch.Messages.Select(AnalyzeResponse.Parser.ParseFrom).ToDictionary(r => r.RequestId);
        Assert.Equal(($"{name}: As it was asked for.", true), (responses["r"].Error, responses["s"].Success));
    }

    [Fact]
    public async Task A_batch_streams_each_response_as_soon_as_it_is_ready()
    {
        Assert.SkipWhen(Environment.ProcessorCount < 2, "With one core, the requests of a batch run sequentially.");
        using var response = await Client.SendAsync(
            GrpcWire.Request(
                Batch,
                new ByteArrayContent(
                    GrpcWire.Frame(
                        new BatchRequest
                        {
                            Requests =
                            {
                                new AnalyzeRequest { RequestId = "slow", Algorithm = "wait" },
                                new AnalyzeRequest { RequestId = "quick", Algorithm = "mean" },
                            },
                        }
                    )
                )
            ),
            HttpCompletionOption.ResponseHeadersRead
        );
        using var body = await response.Content.ReadAsStreamAsync();
        Assert.Equal("quick", (await NextAsync(body)).RequestId);
        _engine.Gate.SetResult();
        Assert.Equal("slow", (await NextAsync(body)).RequestId);
    }

    static async Task<AnalyzeResponse> NextAsync(Stream body)
    {
        using var deadline = new CancellationTokenSource(LongTimeout);
        var prefix = new byte[5];
        await body.ReadExactlyAsync(prefix, deadline.Token);
        var message = new byte[System.Buffers.Binary.BinaryPrimitives.ReadInt32BigEndian(prefix.AsSpan(1))];
        await body.ReadExactlyAsync(message, deadline.Token);
        return AnalyzeResponse.Parser.ParseFrom(message);
    }

    [Fact]
    public async Task A_batch_is_limited_in_size_and_concurrency()
    {
        var batch = new BatchRequest
        {
            Requests =
            {
                Enumerable.Range(0, 1000).Select(i => new AnalyzeRequest { RequestId = $"{i}", Algorithm = "mean" }),
            },
        };
        var reply = await Client.CallAsync(Batch, batch);
        Assert.Equal("0", reply.Status);
        Assert.Equal(
            1000,
            reply.Messages.Select(m => AnalyzeResponse.Parser.ParseFrom(m).RequestId).Distinct().Count()
        );
        Assert.InRange(_engine.PeakConcurrency, 1, Environment.ProcessorCount);
        batch.Requests.Add(new AnalyzeRequest());
        Assert.Equal("3", (await Client.CallAsync(Batch, batch)).Status);
        Assert.Empty((await Client.CallAsync(Batch, new BatchRequest())).Messages);
    }

    [Fact]
    public async Task An_expired_deadline_cancels_the_running_analysis()
    {
        Assert.Equal(
            "4",
            (await Client.CallAsync(Analyze, new AnalyzeRequest { Algorithm = "wait" }, ("grpc-timeout", "3S"))).Status
        );
        await _engine.Cancelled.Task.WaitAsync(LongTimeout);
    }
}
