using System.Text.Json.Nodes;
using Pipeline.Pipeline.Tests.Commands;
using Pipeline.Pipeline.Tests.Reference;
using Pipeline.Support;

namespace Pipeline.Pipeline.Tests.Errors;

public sealed class DeadProcessorTests
{
    const string Closed = "http://127.0.0.1:1";

    [Fact]
    public async Task Doctor_reports_a_dead_processor_once()
    {
        await using var pipeline = await PipelineUnderTest.CreateAsync(1);
        var ingest = await pipeline.StartIngestAsync(
            ("Pipeline__Ingest__Operations", "true"),
            ("Pipeline__Analysis__Engines__0", "http://ada:hunter2@127.0.0.1:1")
        );
        var findings = await Until.DoneAsync("Ingest misses the engine and the role", FindingsAsync, text =>
            text.Contains("analysis engine") && text.Contains("events-postgres")
        );
        Assert.DoesNotContain("hunter2", findings + ingest.Output);

        // After a clean shutdown, there is no heartbeat.
        await DoctorAsync(Closed, "processors : is not responding");

        // After a crash, the heartbeat is live at first.
        var id = await pipeline.Database.ValueAsync<Guid>(
            """
            INSERT INTO control.instances VALUES (gen_random_uuid(), now() + interval '1 hour', ($1::text::jsonb ||
                '{"name":"a:1","roles":["events-postgres","engine"],"consumers":[],"partitions":[],"servers":[],
                "health":{"roads":{}}}')::json)
            RETURNING id
            """,
            $$"""{"address":"{{Closed}}/","version":"{{ProductAssemblies.Host("Ingest").Version}}"}"""
        );
        await DoctorAsync(Closed, "processors : is not responding");

        await pipeline.Database.ValueAsync<Guid>(
            "UPDATE control.instances SET seen_at = now() - interval '1 minute' WHERE id = $1 RETURNING id",
            id
        );
        await DoctorAsync(Closed, "processors a:1: is not responding");
        await DoctorAsync($"{Closed}/behind-a-proxy", "processors a:1: is not responding");
        await Until.DoneAsync("the API has one finding too", FindingsAsync, text =>
            JsonNode.Parse(text)!["findings"] is JsonArray and [var only] && $"{only!["processor"]}" == "a:1"
        );

        Task<string> FindingsAsync() =>
            PipelineUnderTest.Http.GetStringAsync(new Uri(ingest.Url, "api/v1/ops/findings"));

        Task DoctorAsync(string url, string expected) =>
            Until.DoneAsync(
                $"doctor reports only '{expected}'",
                () => CommandLineTests.RunAsync(ingest.Url, "doctor", "--processors-url", url, "--json"),
                result =>
                    result.Code == 1
                    && JsonNode.Parse(result.Output) is JsonArray and [{ } only]
                    && $"{only["host"]} {only["processor"]}: {only["finding"]}" == expected
            );
    }
}
