using Pipeline.Features.Imports.Undo;
using Pipeline.Features.Imports.Undo.Postgres;
using Pipeline.Features.Tests.Pay.Statements;
using Pipeline.Sinks.Postgres;
using Pipeline.Support;
using static Pipeline.Features.Tests.Imports.Uploads.Team;

namespace Pipeline.Features.Tests.Imports.Uploads;

/// <summary>Undoing a correction restores the row that it corrected.</summary>
[Slow]
public sealed class RestoreTests
{
    const string Entries = "imports/entries",
        Sheet = Hours + "ada,streets,2025-11-03,9.5\nada,parks,2025-11-04,1\n";

    static async Task<string> CorrectAsync(Team team, double hours)
    {
        var row = Assert.Single(await team.ListAsync($"{Entries}?{November}&project_id=streets"));
        return $"{(await team.OkAsync("POST", Entries, Entry(hours, ("replaces", row["id"]))))["id"]}";
    }

    static async Task ExpectAsync(Team team, double hours, int uncounted = 0) =>
        Assert.Equal((hours, uncounted), (await team.HoursAsync(), (await team.ListAsync("imports/uncounted")).Length));

    [Fact]
    public async Task A_restored_row_counts_again_belongs_to_its_file_and_causes_no_adjustment()
    {
        const string File = Shifts + "ada,streets,2025-11-03 08:00,2025-11-03 18:30,1200";
        var team = await PayCalls.CreateTeamAsync();
        await team.SetRateAsync(20);
        var id = await team.ImportAsync(File);
        var before = $"{(await team.OkAsync("GET", $"stats/timesheet/summary?{November}"))["total"]}";
        await team.CloseAsync(11);

        await team.UndoAsync(await CorrectAsync(team, 0));
        Assert.Equal(before, $"{(await team.OkAsync("GET", $"stats/timesheet/summary?{November}"))["total"]}");
        await team.ExpectAsync(12, 0);
        var again = await team.PreviewAsync(File);
        Assert.Equal(("0", ""), (Fields(again, "accepted"), Warnings(again)));
        Assert.Empty(await team.ListAsync($"imports/earlier?{November}"));
        await team.UndoAsync(id);
        await ExpectAsync(team, 0);
    }

    [Fact]
    public async Task Corrections_are_undone_one_by_one_and_the_file_can_then_be_replaced()
    {
        var team = await CreateAsync();
        await team.ImportAsync(Sheet);
        var (first, second) = (await CorrectAsync(team, 3), await CorrectAsync(team, 2));
        Assert.Equal("undone", Fields(await team.OkAsync("GET", $"imports/{first}"), "state"));
        await team.ImportAsync(Sheet);
        await ExpectAsync(team, 3);
        await team.UndoAsync(second);
        await ExpectAsync(team, 4);
        Assert.Equal("imported", Fields(await team.OkAsync("GET", $"imports/{first}"), "state"));
        await team.UndoAsync(first);
        await team.UndoAsync(first);
        await ExpectAsync(team, 10.5);

        var corrected = Sheet.Replace("9.5", "8", StringComparison.Ordinal);
        await team.ImportAsync(corrected, $"replace={Proposed(await team.PreviewAsync(corrected))}");
        await ExpectAsync(team, 9);
    }

    [Fact]
    public async Task A_row_that_no_longer_fits_its_day_is_listed_as_uncounted_and_stays_out_once_resolved()
    {
        var team = await CreateAsync();
        await team.ImportAsync(Sheet);
        var correction = await CorrectAsync(team, 1);
        await team.OkAsync("POST", Entries, Entry(7, ("project_id", "lanes")));
        await team.OkAsync("POST", Entries, Entry(8, ("project_id", "lanes")));
        await team.UndoAsync(correction);
        var item = Assert.Single(await team.ListAsync("imports/uncounted"));
        Assert.Equal("correction_undone 9.5", Fields(item, "reason hours"));
        await team.OkAsync("POST", Entries, Entry(0.5, ("resolves", item["id"])));
        await team.ImportAsync(Sheet);
        await ExpectAsync(team, 16.5);
    }

    [Fact]
    public async Task A_row_whose_file_was_replaced_meanwhile_is_listed_as_uncounted()
    {
        var team = await CreateAsync();
        var id = await team.ImportAsync(Sheet);
        var correction = await CorrectAsync(team, 7);
        await team.ImportAsync(Sheet + "ada,parks,2025-11-05,2\n", $"replace={id}");
        await ExpectAsync(team, 10);
        await team.UndoAsync(correction);
        await ExpectAsync(team, 3, uncounted: 1);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_row_is_not_restored_if_it_was_erased_or_its_file_was_undone(bool isErased)
    {
        var team = await CreateAsync();
        var id = await team.ImportAsync(Sheet);
        var correction = await CorrectAsync(team, 7);
        await (isErased ? team.EraseAsync("ada") : team.UndoAsync(id));
        await team.UndoAsync(correction);
        await ExpectAsync(team, 0);
        const string Count = """
            SELECT (SELECT count(*) FROM control.waiting_batches WHERE tenant = $1)
                + (SELECT count(*) FROM control.corrected_rows WHERE tenant = $1 AND $2)
            """;
        Assert.Equal(0, await team.Stores.Database.ValueAsync<long>(Count, team.Tenant, isErased));
    }

    [Fact]
    public async Task A_restored_row_moves_past_later_work_and_survives_a_crash_and_a_replay()
    {
        await using var stores = await PipelineUnderTest.CreateAsync(1);
        var processors = await stores.StartProcessorsAsync();
        var ingest = await stores.StartIngestAsync(
            ("Pipeline__Ingest__Operations", "true"),
            ("Pipeline__Privacy__PseudonymKey", new string('5', 64))
        );
        var team = new Team(stores, ingest.Url, "default");
        var id = await team.ImportAsync(Sheet);
        var correction = Guid.Parse(await CorrectAsync(team, 7));
        await team.OkAsync("POST", Entries, Entry(2.5, ("project_id", "lanes")));
        await processors.StopAsync(TimeSpan.FromSeconds(60));

        await using var sessions = TestDatabase.CreateDataSource(ingest.Service<PostgresOptions>().Build("undo"));
        await new UndoRequests(sessions, TimeProvider.System).UndoUploadAsync(
            "default",
            correction,
            default,
            restoresRow: true
        );
        await using (var session = await sessions.OpenConnectionAsync())
            await Assert.ThrowsAsync<AggregateException>(() =>
                new UndoRunner(session, AllFeatures.Catalog, FailBeforeCommit).RunAsync(default)
            );
        Assert.Equal(
            (3.5, "undoing"),
            (await team.HoursAsync(), Fields(await team.OkAsync("GET", $"imports/{correction}"), "state"))
        );
        // Another tenant that imports the same file has the same event ids. Its pending undo must not matter.
        await stores.Database.RowsAsync(
            """
            INSERT INTO control.undos (undo_id, tenant, source, event_ids)
            SELECT gen_random_uuid(), 'other', 'table', event_ids FROM control.corrected_rows
            """,
            _ => 0
        );

        await stores.StartProcessorsAsync();
        await team.UndoAsync($"{correction}");
        await ExpectAsync(team, 13);
        await team.ChangeAsync("POST", "ops/replays?name=again");
        await Until.DoneAsync(
            "the replay is promoted",
            async () => (await team.SendAsync("POST", "ops/replays/again/promotion?force=true")).Status,
            status => status == 200
        );
        await ExpectAsync(team, 13);
        Assert.Equal(0, await stores.Database.ValueAsync<long>("SELECT count(*) FROM pipeline.dead_letters"));
        await team.UndoAsync(id);
        await ExpectAsync(team, 2.5);

        static void FailBeforeCommit(UndoPoint point)
        {
            if (point == UndoPoint.BeforeRestoreCommit)
                throw new IOException();
        }
    }
}
