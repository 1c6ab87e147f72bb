using System.Text.Json.Nodes;
using Pipeline.Support;

namespace Pipeline.Pipeline.Tests.Imports;

/// <summary>Tables are compared with the stored events of earlier imports.</summary>
[Slow]
public sealed class TableImportTests
{
    [Fact]
    public async Task Hours_add_up_across_files_and_a_file_that_was_saved_again_conflicts()
    {
        await using var pipeline = await PipelineUnderTest.CreateAsync(2);
        await pipeline.StartProcessorsAsync(("Pipeline__Processors__Roles", "events-postgres"));
        var api = (await pipeline.StartIngestAsync(("Pipeline__Privacy__PseudonymKey", new string('5', 64)))).Url;
        await Until.TrueAsync("the schema exists", TimeSpan.FromSeconds(60), pipeline.Database.HasSchemaAsync);
        const string Hours = "Name,Project,Date,Hours\n",
            Objects = "annotator,project,finished at,label,seconds\n",
            Original = Objects + "bob,streets,2025-12-13 10:00:12,cat,10\nbob,streets,2025-12-13 10:01:40,dog,20\n";

        Assert.Empty(await ImportAsync(Hours + "ada,streets,2025-12-01,3\n007,streets,2025-12-01,2"));
        Assert.Empty(await ImportAsync(Hours + "ada,parks,2025-12-01,4"));
        Assert.Empty(await ImportAsync(Original + "eve,streets,2025-12-13 10:00:12.345,cat,10"));
        await pipeline.WaitUntilStoredAsync();
        Assert.Equal((7 * 3600) + 10, await ActiveSecondsAsync());

        // Stored rows can lack their reservations, as after a restore.
        await pipeline.Database.RowsAsync("DELETE FROM control.imported_rows", _ => 0);
        Assert.Empty(await ImportAsync(Hours + "ada,lanes,2025-12-01,1"));
        await pipeline.WaitUntilStoredAsync();
        Assert.Equal((8 * 3600) + 10, await ActiveSecondsAsync());

        const string WithoutSeconds =
            Objects + "bob,streets,12/13/2025 10:00,cat,10\nbob,streets,12/13/2025 10:01,dog,20\n";
        (string Table, string? Conflict)[] files =
        [
            (WithoutSeconds, "adds_to_earlier_rows"),
            (WithoutSeconds + "bob,streets,12/13/2025 10:03,dog,5", "adds_to_earlier_rows"),
            (Objects + "eve,streets,2025-12-13 10:00:12,cat,10", "adds_to_earlier_rows"),
            (Hours + "7,streets,2025-12-01,2", "adds_to_earlier_rows"),
            (Hours + "ada,streets,2025-12-01,3.5", "adds_to_earlier_rows"),
            (Objects + "bob,streets,2025-12-13 10:01:55,dog,5", null),
            (Objects + "eve,streets,2025-12-13 10:00:40,cat,10", null),
            (Hours + "ada,streets,2025-12-01,3\n007,streets,2025-12-01,2\nada,streets,2025-12-01,1", null),
        ];
        foreach (var (table, conflict) in files)
            Assert.Equal((table, conflict), (table, (await ImportAsync(table, "&dry_run=true")).FirstOrDefault()));

        async Task<string[]> ImportAsync(string table, string query = "")
        {
            using var body = new StringContent(table);
            using var response = await PipelineUnderTest.Http.PostAsync(
                new Uri(api, $"api/v1/sources/table?time_zone=UTC{query}"),
                body
            );
            var report = JsonNode.Parse(await response.EnsureSuccessStatusCode().Content.ReadAsStringAsync())!;
            return [.. report["changes"]!["conflicts"]!.AsArray().Select(cause => (string)cause!)];
        }

        async Task<int> ActiveSecondsAsync() =>
            (int)
                JsonNode.Parse(await PipelineUnderTest.Http.GetStringAsync(new Uri(api, "api/v1/events/stats/ada")))![
                    "active_time_s"
                ]!;
    }
}
