using System.ComponentModel;
using Microsoft.AspNetCore.OpenApi;
using Microsoft.OpenApi;
using Pipeline.Operations.DeadLetters.Redrive;

namespace Pipeline.Ingest.Docs;

/// <summary>
/// Adds manually parsed request bodies to the OpenAPI document, each with a working example. <c>Accepts</c> isn't used,
/// because the router would then reject all other content types without an explanation.
/// </summary>
static class RequestBodyTransformer
{
    const string Json = "application/json",
        Ndjson = "application/x-ndjson";

    const string AnalysisExample = """{"algorithm":"summary","input":{"values":[3,1,4,1,5,9,2,6]}}""";

    public static async Task TransformAsync(
        OpenApiOperation operation,
        OpenApiOperationTransformerContext context,
        CancellationToken cancellationToken
    )
    {
        switch (operation.OperationId)
        {
            case "PostEventBatch":
                var body = operation.RequestBody!.Content!;
                foreach (var (type, content) in body)
                    ((OpenApiMediaType)content).Example =
                        type == Ndjson ? JsonValue.Create(CreateNdjsonExample()) : CreateBatchExample();
                break;
            case "Analyze" or "Compute":
                await DescribeAsync(typeof(AnalyzeRequest), AnalysisExample);
                break;
            case "RedriveDeadLetters":
                await DescribeAsync(
                    typeof(RedriveRequest),
                    """{"patch":[{"op":"replace","path":"/data/duration","value":1200}],"dry_run":true}"""
                );
                break;
            case "DiscardDeadLetters":
                await DescribeAsync(typeof(DiscardRequest), """{"dry_run":true}""");
                break;
            case "AnalyzeBatch":
                await DescribeAsync(typeof(AnalyzeBatchRequest), $$"""{"requests":[{{AnalysisExample}}]}""");
                break;
        }

        async Task DescribeAsync(Type type, string example) =>
            operation.RequestBody = new OpenApiRequestBody
            {
                Required = true,
                Content = new Dictionary<string, IOpenApiMediaType>
                {
                    [Json] = new OpenApiMediaType
                    {
                        Schema = await context.GetOrCreateSchemaAsync(type, cancellationToken: cancellationToken),
                        Example = JsonNode.Parse(example),
                    },
                },
            };
    }

    static JsonObject CreateBatchExample() =>
        new() { ["batch_id"] = "batch-1", ["events"] = new JsonArray(EventSchema.Example(EventType.Annotation)) };

    static string CreateNdjsonExample() =>
        $"{EventSchema.Example(EventType.Annotation).ToJsonString()}\n{EventSchema.Example(EventType.TaskStatus).ToJsonString()}\n";
}

/// <summary>The shape of an analysis request, used only for the OpenAPI document.</summary>
sealed record AnalyzeRequest(
    [property: Description("The name of an algorithm from GET algorithms.")] string Algorithm,
    [property: Description("The input data. Omit it if the algorithm needs only parameters.")]
        AnalyzeInput? Input = null,
    [property: Description("The algorithm's parameters, as listed by GET algorithms.")] JsonObject? Parameters = null,
    [property: Description("high, normal or low. Default normal.")] string? Priority = null,
    [property: Description("1 to 128 characters. If you resend a request with the same id, it runs only once.")]
        string? RequestId = null,
    AnalyzeOptions? Options = null
);

/// <summary>The input of an analysis. Exactly one property must be set.</summary>
sealed record AnalyzeInput(
    [property: Description("Numbers. Use null for a missing value.")] IReadOnlyList<double?>? Values = null,
    [property: Description("Named columns of numbers.")]
        IReadOnlyDictionary<string, IReadOnlyList<double?>>? Columns = null,
    IReadOnlyList<string>? Texts = null,
    [property: Description("Base64-encoded little-endian 64-bit floats.")] string? F64le = null,
    [property: Description("A metric of stored events.")] AnalyzeEvents? Events = null,
    [property: Description(
        "A list of [task, worker, label], where a label is a string, a number, or a list of choices, spans or boxes. "
            + "For a stored project, an object with project_id and optionally question."
    )]
        JsonNode? Labels = null
);

sealed record AnalyzeEvents(
    [property: Description(
        "A metric from GET metrics/definitions, or durations, or user_features. With name: count (the default), sum, min, max, mean, p50, p95, p99, share, distinct_count, or values for one value per event."
    )]
        string? Metric = null,
    string? ProjectId = null,
    string? UserId = null,
    [property: Description("An RFC 3339 time, or a date in tz. Default: 30 days before the end.")] string? From = null,
    [property: Description(
        "An RFC 3339 time, a date (inclusive) or now. Default: the end of the last complete bucket."
    )]
        string? To = null,
    [property: Description("hour, day, week or month. With name, also minute, for up to a day. Default day.")]
        string? Bucket = null,
    [property: Description("The length of the range in days, as an alternative to from and to.")] int? Days = null,
    [property: Description("The IANA time zone of dates and buckets. Default UTC.")] string? Tz = null,
    [property: Description("Leave out buckets and users without a value. Default false.")] bool? SkipEmpty = null,
    [property: Description("The name of a custom event, or the action of a user_interaction.")] string? Name = null,
    [property: Description("With name: the field to measure, such as data.points.")] string? Value = null,
    [property: Description(
        "With name: a list of filters such as data.ms>=1000, or an object with the value that each key must have."
    )]
        JsonNode? Filter = null,
    [property: Description("With name: a key such as data.sensor, or a list of up to three. Each group is a column.")]
        JsonNode? GroupBy = null,
    [property: Description("For the metric distinct_count: the key whose values are counted, such as user_id.")]
        string? Distinct = null,
    [property: Description("For the metric share: a filter such as data.failed=true, or a list of them.")]
        JsonNode? Share = null
);

sealed record AnalyzeOptions(
    [property: Description("Default true.")] bool? PreferNative = null,
    [property: Description("Default true.")] bool? AllowPython = null,
    [property: Description("1 ms to 24 h. Default 30 s.")] int? TimeoutMs = null,
    [property: Description("Whether the response includes details of the execution. Default false.")]
        bool? IncludeMetadata = null
);

sealed record AnalyzeBatchRequest(
    [property: Description("1 to 1,000 requests.")] IReadOnlyList<AnalyzeRequest> Requests
);
