using System.Text.Json;
using Pipeline.Support;
using static Pipeline.Pipeline.Tests.AnalysisJobs.JobCalls;

namespace Pipeline.Pipeline.Tests.AnalysisJobs;

[Release]
public sealed class BuiltInJobTests
{
    static readonly double[] Values = [.. Enumerable.Range(0, 20).Select(i => i + 5 * Math.Sin(i * i))];

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Every_built_in_algorithm_completes_as_a_job(bool withRabbitMq)
    {
        await using var queues = withRabbitMq ? RabbitQueues.Create(consumer: "analysis") : null;
        await using var pipeline = await (await PipelineUnderTest.CreateAsync(1)).WithAnalysisAsync(2);
        var processors = await pipeline.StartProcessorsAsync([
            .. queues?.Settings ?? [],
            ("Pipeline__Processors__Roles", "analysis,results-postgres,failures"),
            ("Pipeline__Analysis__PythonFolder", Path.Combine(Repository.Root, "python")),
        ]);
        await PythonAsync(processors);
        var (_, list) = await SendAsync(HttpMethod.Get, new Uri(processors.Url, "analysis/algorithms"));
        var names = list.GetProperty("algorithms").EnumerateArray().Select(a => $"{a.GetProperty("name")}").ToList();
        Assert.Contains("arima", names);

        await pipeline.Requests.PublishAsync(
            names.Select(name =>
                Record(name, $$"""{"algorithm":"{{name}}","parameters":{{Parameters(name)}}{{Input(name)}} }""")
            )
        );

        await EndedAsync(pipeline, names.Count);
        Assert.Empty(
            await pipeline.Database.RowsAsync(
                "SELECT algorithm || ': ' || error_message FROM control.tasks WHERE state <> 7",
                r => r.GetString(0)
            )
        );
    }

    static string Parameters(string algorithm) =>
        algorithm switch
        {
            "ewma" => """{"span":3}""",
            "rolling" => """{"window":3}""",
            "threshold" => """{"max":3}""",
            "kmeans" => """{"k":2}""",
            "random_forest" => """{"target":"y"}""",
            "matrix_multiply" => """{"matrix_a":[[1]],"matrix_b":[[2]]}""",
            _ => "{}",
        };

    static string Input(string algorithm) =>
        algorithm == "matrix_multiply"
            ? ""
            : ",\"input\":"
                + algorithm switch
                {
                    "dawid_skene" or "krippendorff_alpha" or "majority_vote" =>
                        """{"labels":[[1,"a","x"],[1,"b","y"]]}""",
                    "iou_matching" => """{"labels":[[1,"a",[[0,5]]],[1,"b",[[1,5]]]]}""",
                    "sentiment_analysis" => """{"texts":["This is good."]}""",
                    "pca" or "random_forest" => JsonSerializer.Serialize(
                        new { columns = new { x = Values, y = Values.Order() } }
                    ),
                    _ => JsonSerializer.Serialize(new { values = Values }),
                };
}
