using System.Text.Json;
using System.Text.Json.Nodes;
using Pipeline.Pipeline.Tests.Smoke;
using Pipeline.Support;

namespace Pipeline.Pipeline.Tests.Imports;

/// <summary><c>pipeline import</c> and the route that recognizes files.</summary>
[Slow]
public sealed class ImportCommandTests(SmokePipeline pipeline) : IClassFixture<SmokePipeline>, IAsyncLifetime
{
    const string Question = "[y/N]";

    readonly string _folder = Directory.CreateTempSubdirectory("pipeline-import-").FullName;

    public async ValueTask InitializeAsync() => await pipeline.StartOnceAsync(bare: true);

    public ValueTask DisposeAsync()
    {
        Directory.Delete(_folder, recursive: true);
        return default;
    }

    static string Table(string person) => $"Name,Project,Date,Boxes,Hours,Note\n{person},streets,2026-12-01,35,1.5,x\n";

    static string FlatExport(int id) =>
        $"annotation_id\tannotator\tcreated_at\tid\tlead_time\n{id}\t3\t2026-12-01T10:00:00.5000{id}Z\t4\t18\n";

    [Theory]
    [Release]
    [InlineData("declines", "n", "IMPORT file", true, 1, 0)]
    [InlineData("is-silent", "", "IMPORT file", true, 1, 0)]
    [InlineData("agrees", "y", "IMPORT file", true, 0, 35)]
    [InlineData("has-a-pipe", "y", "IMPORT <(cat file)", true, 0, 35)]
    [InlineData("says-yes", "n", "IMPORT file --yes", false, 0, 35)]
    [InlineData("wants-json", "n", "IMPORT file --json", false, 0, 35)]
    [InlineData("captures", "n", "IMPORT file | cat", false, 0, 35)]
    [InlineData("uses-stdin", "n", "cat file | IMPORT -", false, 0, 35)]
    [InlineData("previews", "y", "IMPORT file --dry-run", false, 0, 0)]
    public async Task Import_asks_for_confirmation_only_on_an_interactive_terminal(
        string person,
        string answer,
        string command,
        bool asks,
        int exitCode,
        int stored
    )
    {
        // script, from util-linux, runs the command on a pseudo-terminal and types its own input there.
        var (code, output) = await RunAsync(
            Table(person),
            $"echo {answer} | SHELL=/bin/bash TERM=dumb script -qec '{command}' /dev/null"
        );
        Assert.True(code == exitCode && asks == output.Contains(Question, StringComparison.Ordinal), output);
        Assert.Contains("Note", output, StringComparison.Ordinal);
        await pipeline.Stores.WaitUntilStoredAsync();
        Assert.Equal(stored, Number(await PostAsync("sources?dry_run=true", Table(person)), "already_known"));
    }

    [Fact]
    public async Task A_terminal_is_asked_each_question_and_a_script_gets_the_answers_as_options()
    {
        static string Sheet(int hours) =>
            $"Name,Project,Date,Regular hours,Overtime hours\nasked,p,2026-11-02,8,1\nasked,p,2026-11-03,{hours},2\n";
        static string OnTerminal(string keys, string options = "") =>
            $"printf '{keys}' | SHELL=/bin/bash TERM=dumb script -qec 'IMPORT file {options}' /dev/null";
        const string Both = "--set 'duration=Regular hours,Overtime hours'";

        var (code, output) = await RunAsync(Sheet(6), "IMPORT file");
        Assert.True(code == 1, output);
        Assert.Matches($@"{Both}.*\n.*\(17 hours\)", output);
        (code, output) = await RunAsync(Sheet(6), OnTerminal(@"1\ny\n"));
        Assert.True(code == 0, output);
        Assert.Matches(@"1\. .*\(17 hours\)\s+2\. .*\(14 hours\)", output);
        await AssertHoursAsync("asked", 17);

        (code, output) = await RunAsync(Sheet(7), $"IMPORT file --yes {Both}");
        Assert.True(code == 1, output);
        Assert.Matches(@"(?s)changed: row 3.*--replace [0-9a-f-]{36}.*--keep-both", output);
        Assert.Equal(0, (await RunAsync(Sheet(7), OnTerminal(@"1\n1\ny\n"))).ExitCode);
        await AssertHoursAsync("asked", 18);
        Assert.Equal(0, (await RunAsync(Sheet(1), $"IMPORT file --keep-both {Both}")).ExitCode);
        await AssertHoursAsync("asked", 21);
    }

    [Fact]
    public async Task Held_rows_fail_the_command_and_can_be_listed_counted_and_dismissed()
    {
        const string Days = "--from 2026-10-01 --to 2026-10-31 --user-id held";
        var rows = Enumerable.Range(2, 3).Select(day => $"held,p,2026-10-0{day},{day},Unpaid leave\n");
        var (code, output) = await RunAsync(
            "Name,Project,Date,Hours,Note\nheld,p,2026-10-01,1,\n" + string.Concat(rows),
            "IMPORT file"
        );
        Assert.True(code == 1 && output.Contains("pipeline imports show", StringComparison.Ordinal), output);

        var items = JsonNode.Parse((await RunAsync("", $"IMPORTs uncounted {Days} --json")).Output)!.AsArray();
        JsonNode Item(int hours) => items.Single(item => (double)item!["hours"]! == hours)!;
        (code, output) = await RunAsync(
            "",
            $"IMPORTs count {Item(2)["id"]} && IMPORTs dismiss {Item(3)["id"]} --yes "
                + $"&& IMPORTs count {Item(4)["import_id"]} --all && IMPORTs dismiss-outliers {Days} --yes"
        );
        Assert.Equal((0, "1 counted\n1 dismissed\n1 counted\n0 dismissed"), (code, output.Trim()));
        await AssertHoursAsync("held", 7);
    }

    [Fact]
    public async Task A_script_gets_the_summary_first_then_the_details_and_rejections_on_standard_error()
    {
        var table = Table("[red]ada").Replace("Note", "Note\u001b[2J" + new string('x', 90), StringComparison.Ordinal);
        var (code, output) = await RunAsync(table + "bob,streets,never,1,1,x\n", "{ IMPORT file --dry-run 2>errors; }");
        var lines = output.Split('\n');
        Assert.Equal((1, "35 events would be accepted, 1 rejected"), (code, lines[0]));
        Assert.All(lines, line => Assert.True(line.Length <= 80 && !line.Any(char.IsControl), line));
        Assert.Matches(@"Hours +duration +1\.5 ", output);
        Assert.Matches(@"not used:\s+Note", output);
        Assert.Matches(@"\[red\]ada +1\.50 +35 +0 +35", output);
        var errors = await File.ReadAllTextAsync(
            Path.Combine(_folder, "errors"),
            TestContext.Current.CancellationToken
        );
        Assert.Equal("row 3", (string?)JsonNode.Parse(errors)!["where"]);
    }

    [Theory]
    [InlineData("sources")]
    [InlineData("sources/table")]
    public async Task An_export_gets_the_same_ids_through_a_generic_route_as_through_its_own_importer(string route)
    {
        const string Export = """
            [{"id":1,"project":1,"data":{},"annotations":[{"id":1,"completed_by":5,"updated_by":5,"result":[],"created_at":"2026-12-01T10:01:00Z","lead_time":36}]}]
            """;
        await PostAsync("sources/label-studio", Export);
        await pipeline.Stores.WaitUntilStoredAsync();
        var report = await PostAsync(route, Export);
        Assert.Equal(("Label Studio JSON export", 0), (Text(report, "format"), Number(report, "accepted")));
        var total = report.GetProperty("totals")[0];
        Assert.Equal(("label-studio:5", 0.01), (Text(total, "user_id"), total.GetProperty("hours").GetDouble()));
        Assert.Equal(0, Number(total.GetProperty("new"), "events"));
    }

    [Fact]
    public async Task A_flat_export_that_was_imported_as_a_table_does_not_count_again()
    {
        const string AsTable = "?default_project_id=old&duration_unit=s";
        Assert.Equal(1, Number(await PostAsync("sources/table" + AsTable, FlatExport(11)), "accepted"));
        await pipeline.Stores.WaitUntilStoredAsync();
        var again = await PostAsync("sources" + AsTable, FlatExport(11));
        Assert.Equal(("table", 0), (Text(again, "source"), Number(again, "accepted")));
        foreach (var route in (string[])["sources", "sources/label-studio"])
        {
            // The known row comes after many new ones.
            var rows = Enumerable.Range(100, 600).Append(11).Select(FlatExport);
            var report = await PostAsync($"{route}?default_project_id=7&dry_run=true", string.Concat(rows));
            Assert.Equal(1200, Number(report, "accepted"));
            Assert.Contains(report.GetProperty("warnings").EnumerateArray(), w =>
                Text(w, "reason") == "imported_as_table"
            );
        }
        const string Export = """
            [{"id":4,"project":7,"data":{},"annotations":[{"id":11,"completed_by":3,"updated_by":3,"created_at":"2026-12-01T10:00:00.500011Z","lead_time":18}]}]
            """;
        Assert.Equal(0, Number(await PostAsync("sources", Export), "accepted"));
        var sameIdAtAnotherTime = FlatExport(11).Replace("T10", "T11", StringComparison.Ordinal);
        var other = await PostAsync("sources?default_project_id=7", sameIdAtAnotherTime);
        Assert.Equal(("label-studio", "Label Studio TSV export"), (Text(other, "source"), Text(other, "format")));
    }

    [Theory]
    [InlineData("export.csv", "CSV")]
    [InlineData("export-min.json", "JSON-MIN")]
    public async Task A_flat_export_without_a_project_is_shown_but_not_stored(string file, string format)
    {
        var export = File.ReadAllText(Repository.Fixture($"label-studio/06-three-annotators/{file}"));
        var (code, output) = await RunAsync(export, "IMPORT file --dry-run");
        Assert.True(code == 0, output);
        Assert.Matches(
            $@"(?s)Label Studio {format} export.*lead_time +duration.*label-studio:4 +0\.01 +1 .*default_project_id",
            output
        );
        Assert.Equal(400, (await pipeline.PostAsync("sources", export)).Status);
    }

    [Theory]
    [InlineData("1", "", "")]
    [InlineData("2", "900", "?duration_unit=ms")]
    public async Task CVAT_events_that_were_imported_as_a_table_stay_a_table(string user, string duration, string query)
    {
        var csv =
            "scope,timestamp,obj_name,source,count,duration,project_id,task_id,job_id,user_id\n"
            + $"draw:object,2026-12-01 10:00:00.250,,client,1,{duration},3,4,5,{user}\n";
        Assert.Equal("cvat", Text(await PostAsync("sources?dry_run=true", csv), "source"));
        Assert.Equal("table", Text(await PostAsync("sources/table" + query, csv), "source"));
        await pipeline.Stores.WaitUntilStoredAsync();
        var again = await PostAsync("sources", csv);
        Assert.Equal(("table", 0), (Text(again, "source"), Number(again, "accepted")));
    }

    [Fact]
    public async Task An_exported_workbook_is_read_but_conflicts_with_its_own_work()
    {
        await PostAsync("sources", Table("exported").Replace("streets", "exports", StringComparison.Ordinal));
        await pipeline.Stores.WaitUntilStoredAsync();
        var export = $"{pipeline.Ingest.Url}api/v1/stats/timesheet?project_id=exports&from=2026-12-01&to=2026-12-01";
        await File.WriteAllBytesAsync(
            Path.Combine(_folder, "timesheet.xlsx"),
            await PipelineUnderTest.Http.GetByteArrayAsync(
                new Uri(export + "&format=xlsx"),
                TestContext.Current.CancellationToken
            ),
            TestContext.Current.CancellationToken
        );
        var (code, output) = await RunAsync("", "IMPORT timesheet.xlsx --dry-run");
        Assert.True(code == 1, output);
        Assert.Matches(@"(?s)exported +1\.50 +35 .*--keep-both", output);
    }

    async Task<(int ExitCode, string Output)> RunAsync(string file, string command)
    {
        await File.WriteAllTextAsync(Path.Combine(_folder, "file"), file);
        command = command.Replace("IMPORT", $"dotnet {HostBuild.Program("Cli")} import", StringComparison.Ordinal);
        return await Bash.RunAsync(
            $"cd {_folder}; export INGEST_URL={pipeline.Ingest.Url}; {command}",
            TimeSpan.FromMinutes(3)
        );
    }

    async Task AssertHoursAsync(string person, double hours)
    {
        await pipeline.Stores.WaitUntilStoredAsync();
        var summary = await PipelineUnderTest.Http.GetStringAsync(
            new Uri(
                $"{pipeline.Ingest.Url}api/v1/stats/timesheet/summary?user_id={person}&from=2026-10-01&to=2026-11-30"
            ),
            TestContext.Current.CancellationToken
        );
        Assert.Equal(hours, (double)JsonNode.Parse(summary)!["total"]!["payable_hours"]!);
    }

    async Task<JsonElement> PostAsync(string route, string file)
    {
        var (status, body) = await pipeline.PostAsync(route, file);
        Assert.True(status == 200, body.ToString());
        return body;
    }

    static string? Text(JsonElement json, string name) => json.GetProperty(name).GetString();

    static int Number(JsonElement json, string name) => json.GetProperty(name).GetInt32();
}
