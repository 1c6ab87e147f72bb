using System.Net;
using System.Text.Json.Nodes;
using Pipeline.Pipeline.Tests.Commands;
using Pipeline.Support;

namespace Pipeline.Pipeline.Tests.Losses;

[Slow]
public sealed class IncidentTests
{
    const string Incidents = """
        INSERT INTO control.incidents (topic, topic_id, partition, generation, is_event_topic, from_offset, to_offset,
            lost_after, detected_at, stops_partition)
        VALUES ('work', 'a', 0, 1, true, 20, 80, '2024-03-01 10:30Z', '2024-03-01 12:00Z', false),
            ('work', 'a', 3, 1, true, 5, 9, '2024-03-01 10:00Z', '2024-03-01 12:05Z', true),
            ('jobs', 'b', 0, 1, false, 0, 4, NULL, '2024-03-01 12:00Z', false)
        """;

    static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task An_incident_is_reported_everywhere_until_it_is_acknowledged()
    {
        await using var pipeline = await PipelineUnderTest.CreateAsync(1);
        var processor = await pipeline.StartProcessorsAsync();
        await pipeline.Database.RowsAsync(Incidents, _ => 0);
        var ingest = await pipeline.StartIngestAsync(("Pipeline__Ingest__Operations", "true"));

        await WaitForGaugeAsync(3);
        var (exitCode, findings) = await DoctorAsync();
        Assert.Equal((1, 2), (exitCode, findings.Count));
        Assert.Matches(
            "work.*partition 0, offsets 20 to 79; partition 3, offsets 5 to 8.*10:00:00Z and .*12:05:00Z.*acknowledge 1 2,.*twice",
            findings[0]
        );
        Assert.Matches("jobs.*before 2024-03-01 12:00:00Z.*acknowledge 3;", findings[1]);
        Assert.Contains("unacknowledged_incident", await ExportWarningsAsync());

        foreach (var (arguments, code) in new[] { ("", 2), ("1 --all", 2), ("one", 2), ("1 99", 1) })
            Assert.Equal(code, (await RunAsync($"incidents acknowledge {arguments}")).Code);
        foreach (var id in (string[])["99", "one", "99999999999999999999"])
            Assert.Equal(HttpStatusCode.NotFound, await PostAsync(id));
        Assert.Equal("1 2 3", await IdsAsync("list"));

        Assert.Equal("1", await IdsAsync("acknowledge 1"));
        var acknowledged = await RunAsync("incidents list --all --json");
        Assert.Equal(HttpStatusCode.OK, await PostAsync("1"));
        Assert.Equal(acknowledged, await RunAsync("incidents list --all --json"));
        Assert.Contains("ops/incidents/1/acknowledge", await GetAsync("api/v1/ops/audit"));
        Assert.Contains("unacknowledged_incident", await ExportWarningsAsync());

        await pipeline.Database.RowsAsync(
            "UPDATE control.incidents SET kind = 'compaction', generation = NULL WHERE id = 2",
            _ => 0
        );
        Assert.Matches("partition 3.*cleanup.policy=delete.*acknowledge 2", (await DoctorAsync()).Findings[0]);
        Assert.Contains("events_compacted", await ExportWarningsAsync());

        // The remaining incident concerns no events.
        Assert.Equal("1 2", await IdsAsync("acknowledge 1 2"));
        Assert.DoesNotMatch("unacknowledged_incident|events_compacted", await ExportWarningsAsync());
        Assert.Equal("3", await IdsAsync("acknowledge --all"));
        Assert.Equal(("", "1 2 3"), (await IdsAsync("list"), await IdsAsync("list --all")));
        Assert.Empty((await DoctorAsync()).Findings);
        await WaitForGaugeAsync(0);

        Task<(int Code, string Output)> RunAsync(string command) =>
            CommandLineTests.RunAsync(ingest.Url, command.Split(' ', StringSplitOptions.RemoveEmptyEntries));

        async Task<string> IdsAsync(string command)
        {
            var (code, output) = await RunAsync($"incidents {command} --json");
            Assert.Equal(0, code);
            return string.Join(' ', JsonNode.Parse(output)!.AsArray().Select(incident => incident!["id"]));
        }

        async Task<(int Code, List<string> Findings)> DoctorAsync()
        {
            var (code, output) = await RunAsync($"doctor --processors-url {processor.Url} --json");
            var all = JsonNode.Parse(output)!.AsArray().Select(f => $"{f!["finding"]} {f["mend"]}");
            return (code, [.. all.Where(f => f.Contains("pipeline incidents", StringComparison.Ordinal))]);
        }

        async Task<string> ExportWarningsAsync()
        {
            var (code, output, error) = await PipelineCommand.RunAsync(
                ["export", "timesheet"],
                ("INGEST_URL", $"{ingest.Url}")
            );
            Assert.Equal(0, code);
            Assert.StartsWith("date,", Assert.Single(output.Trim().Split('\n')));
            return error;
        }

        Task<string> GetAsync(string path) =>
            PipelineUnderTest.Http.GetStringAsync(new Uri(ingest.Url, path), Cancellation);

        async Task<HttpStatusCode> PostAsync(string id)
        {
            using var response = await PipelineUnderTest.Http.PostAsync(
                new Uri(ingest.Url, $"api/v1/ops/incidents/{id}/acknowledge"),
                null,
                Cancellation
            );
            return response.StatusCode;
        }

        Task WaitForGaugeAsync(int count) =>
            Until.DoneAsync(
                $"the gauge is {count}",
                async () => PrometheusMetrics.Read(await GetAsync("metrics")).Samples,
                samples => samples.Any(s => s.Name == "pipeline_unacknowledged_incidents" && s.Value == count)
            );
    }
}
