using System.Diagnostics;
using System.Text;
using System.Text.Json.Nodes;
using Pipeline.Benchmarks.Postgres;

namespace Pipeline.Benchmarks.Labels;

/// <summary>
/// Imports a CSV file of a million labels into an empty database, with newly started hosts. The build given by
/// <c>--before</c> must return the same report, and store the same labels with the same event ids.
/// </summary>
static class LabelImportBenchmark
{
    const string ChecksumSql = """
        SELECT sum(hashtext((event_id, role, is_partial, tenant, project_id, task_id, user_id, submission_id, task_hash,
            answers, tool, has_header)::text)) FROM rev_1.labels
        """;

    /// <param name="ResponseSeconds">From the start of the upload until the report arrives.</param>
    /// <param name="StoredSeconds">From the start of the upload until the last label is committed.</param>
    /// <param name="Result">The report and a checksum of the stored labels.</param>
    sealed record Run(double ResponseSeconds, double StoredSeconds, string Cpu, string Result);

    public static async Task RunAsync(Servers servers, Report report, bool quick)
    {
        var labels = GeneratedLabels.Of(new Random(1), quick ? 200_000 : 1_000_000, 1000, 5, (3, 7));
        Servers[] builds = servers.Before is { } clone ? [servers, new() { Repository = clone }] : [servers];
        var runs = Array.ConvertAll(builds, _ => new List<Run>());
        for (var round = 0; round < (quick ? 1 : 3); round++)
            foreach (var (i, build) in round % 2 == 0 ? builds.Index() : builds.Index().Reverse())
            {
                var run = await MeasureAsync(build, labels);
                runs[i].Add(run);
                report.Line(
                    $"  {(i == 0 ? "now   " : "before")}  response after {run.ResponseSeconds:N1} s, "
                        + $"stored after {run.StoredSeconds:N1} s, CPU: {run.Cpu}"
                );
            }
        if (runs is not [var now, var before])
            return;
        report.Ratio(
            "label import responds, before / now",
            [.. before.Zip(now, (b, n) => b.ResponseSeconds / n.ResponseSeconds)]
        );
        report.Ratio("labels stored, before / now", [.. before.Zip(now, (b, n) => b.StoredSeconds / n.StoredSeconds)]);
        if (now.Concat(before).Select(run => run.Result).Distinct().ToList() is { Count: > 1 } results)
            throw new InvalidOperationException($"The reports or labels differ:\n{string.Join('\n', results)}");
        report.Line("  Both builds returned the same report, and stored the same labels and event ids.");
    }

    static async Task<Run> MeasureAsync(Servers build, GeneratedLabels labels)
    {
        await using var database = await BenchDatabase.CreateAsync(build);
        var backlog = new Backlog("labels", await build.NewTopicAsync("labels"), labels.Rows.Length);
        try
        {
            await using var processor = ProcessorRun.Start(build, backlog, database);
            await using var ingest = AnswersBenchmark.StartIngest(build, backlog, database);
            return await ImportAsync(ingest, processor, database, labels);
        }
        finally
        {
            await build.DropTopicAsync(backlog.Topic);
        }
    }

    static async Task<Run> ImportAsync(
        HostProcess ingest,
        HostProcess processor,
        BenchDatabase database,
        GeneratedLabels labels
    )
    {
        using var http = new HttpClient
        {
            BaseAddress = new Uri(await ingest.ListeningAsync(), "api/v1/"),
            Timeout = TimeSpan.FromMinutes(10),
        };
        using var timeout = new CancellationTokenSource(http.Timeout);
        var rows = labels.Rows.Select(row => $"task-{row[0]},worker-{row[1]},c{row[2]}\n");
        using var file = new ByteArrayContent(Encoding.UTF8.GetBytes($"task,worker,label\n{string.Concat(rows)}"));
        while (await database.CountAsync("SELECT count(*) FROM pipeline.offsets") < Servers.Partitions)
            await Task.Delay(100, timeout.Token);
        (await http.PutAsync("label-sources/table", null)).EnsureSuccessStatusCode();

        var (ingestCpu, processorCpu, postgresCpu) = (ingest.Cpu, processor.Cpu, await database.CpuSecondsAsync());
        var clock = Stopwatch.StartNew();
        using var response = await http.PostAsync("sources/table?default_project_id=pets", file);
        var responseSeconds = clock.Elapsed.TotalSeconds;
        var result = JsonNode.Parse(await response.EnsureSuccessStatusCode().Content.ReadAsStringAsync())!.AsObject();
        result.Remove("import_id");
        while (await database.CountAsync("SELECT sum(added)::bigint FROM rev_1.label_members") < labels.Rows.Length)
            await Task.Delay(100, timeout.Token);
        return new(
            responseSeconds,
            clock.Elapsed.TotalSeconds,
            $"Ingest {(ingest.Cpu - ingestCpu).TotalSeconds:N1} s ({ingest.PeakResidentMiB:N0} MiB), "
                + $"processor {(processor.Cpu - processorCpu).TotalSeconds:N1} s, "
                + $"PostgreSQL {await database.CpuSecondsAsync() - postgresCpu:N1} s",
            $"{result.ToJsonString()} {await database.CountAsync(ChecksumSql)}"
        );
    }
}
