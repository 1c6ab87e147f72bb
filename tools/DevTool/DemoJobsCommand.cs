using System.Text.Json.Nodes;

namespace Pipeline.DevTool;

/// <summary>The jobs of <c>./dev demo</c>: a native one and, with Python and RabbitMQ, a Python job and a retry.</summary>
static class DemoJobsCommand
{
    public static async Task<int> RunAsync(Arguments arguments, CancellationToken cancellationToken)
    {
        var kafka = arguments.Text("kafka");
        await DemoJobs.PrintMedianAsync(kafka, cancellationToken);

        var missing = new List<string>();
        if (!await HasPythonAsync(arguments.Url("processors-url"), cancellationToken))
            missing.Add("Python");
        if (!arguments.Has("has-rabbitmq"))
            missing.Add("RabbitMQ");
        if (missing.Count > 0)
        {
            Console.WriteLine(
                $"For a Python job and a retry, set up {string.Join(" and ", missing)}: see ./dev doctor"
            );
            return 0;
        }

        var trend = await DemoJobs.RunAsync(kafka, "linear_regression", new { }, cancellationToken);
        var slope = (double)trend["result"]!["coefficients"]![1]!["estimate"]!;
        var language = (string?)trend["metadata"]!["engine"] == "python" ? "Python" : "C#";
        // Without the format's third section, a negative slope that rounds to zero is written as "-+0.00".
        Console.WriteLine(
            $"  linear_regression ({language}): that rate changes by {slope:+0.00;-0.00;+0.00} per working day"
        );

        if (arguments.Find("crash-pipe") is { } pipe)
        {
            var retried = await DemoJobs.RunAsync(kafka, "crash_once", new { pipe }, cancellationToken);
            var attempts = (int)retried["metadata"]!["attempts"]!;
            if (attempts == 1)
                throw new FailureException("the crash_once job was expected to crash, but its first attempt completed");
            Console.WriteLine(
                $"  crash_once (Python): crashed, retried through RabbitMQ, attempt {attempts} completed"
            );
        }
        return 0;
    }

    /// <summary>Waits until the processors have either started Python or failed to.</summary>
    static async Task<bool> HasPythonAsync(Uri processors, CancellationToken cancellationToken)
    {
        using var http = new HttpClient { BaseAddress = processors };
        string? status = null;
        await DemoSetup.WaitAsync(
            "Python didn't start",
            async () =>
            {
                var engine = await http.GetFromJsonAsync<JsonNode>("/analysis/workers", cancellationToken);
                status = (string?)engine!["python"]!["status"];
                return status != "starting";
            },
            cancellationToken
        );
        return status == "ready";
    }
}
