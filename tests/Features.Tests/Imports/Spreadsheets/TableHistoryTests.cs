using System.Text;
using System.Text.Json.Nodes;
using Npgsql;
using Pipeline.Contracts.Events;
using Pipeline.Features.Imports;
using Pipeline.Features.Imports.Files;
using Pipeline.Features.Imports.Publishing;
using Pipeline.Features.Imports.Spreadsheets.History;
using Pipeline.Helpers.Imports;
using Pipeline.Hosting.Privacy;
using Pipeline.Operations.Erasure;
using Pipeline.Operations.Erasure.Postgres;
using Pipeline.Support;
using static Pipeline.Helpers.Imports.TableUnderTest;

namespace Pipeline.Features.Tests.Imports.Spreadsheets;

/// <summary>How a table is compared with earlier imports whose events may not be stored yet.</summary>
public sealed class TableHistoryTests
{
    const string Header = "Name,Project,Date,Hours\n",
        Streets = "ada,streets,2026-12-01,3\n",
        Parks = "ada,parks,2026-12-01,4\n";

    static ITableHistory History(NpgsqlDataSource database, bool isDryRun = false, string? key = null) =>
        new TableHistoryStore(database, new Pseudonyms(new PrivacyOptions { PseudonymKey = key ?? "" })).Open(isDryRun);

    [Fact]
    public async Task Hours_without_a_time_add_up_across_concurrent_and_repeated_files()
    {
        await using var store = await Store.MigratedAsync();
        Task<Imported> SendAsync(string rows, string query = "") =>
            ImportAsync(Header + rows, query, history: History(store.Pool));
        var files = await Task.WhenAll(
            SendAsync(Streets),
            SendAsync(Parks, "time_zone=Europe/Berlin"),
            SendAsync("ada,lanes,2026-12-01,0.5"),
            SendAsync(Streets)
        );
        Assert.Equal(7.5, Imported.HoursOf(files));
        Assert.Equal(files[0].Text, files[3].Text);
        var grown = await SendAsync("ada,yards,2026-12-01,1\n" + Parks + Streets);
        Assert.Equal(8.5, Imported.HoursOf([grown, .. files]));
        Assert.Equal("too_long", Assert.Single((await SendAsync("ada,roofs,2026-12-01,8")).Session.Rejections).Reason);
    }

    [Fact]
    public async Task Hours_that_are_added_today_end_before_now()
    {
        await using var store = await Store.MigratedAsync();
        var now = new DateTimeOffset(2026, 12, 1, 12, 0, 0, TimeSpan.Zero);
        var first = await ImportAsync(Header + Streets, now: now, history: History(store.Pool));
        var second = await ImportAsync(Header + Parks, now: now, history: History(store.Pool));
        Assert.Equal(7, Imported.HoursOf(first, second));
        Assert.All(second.Events, e => Assert.True(e.At <= now));
    }

    [Fact]
    public async Task A_dry_run_reserves_nothing_and_an_erasure_removes_reservations_under_the_pseudonym()
    {
        await using var store = await Store.MigratedAsync();
        var (key, now) = (new string('5', 64), DateTimeOffset.UtcNow.AddHours(-1));
        const string Table = Header + "ada,streets,2025-12-01,3";
        await ImportAsync(Table, now: now, history: History(store.Pool, isDryRun: true, key));
        Assert.Equal(0, await store.CountAsync("control.imported_rows"));
        await ImportAsync(Table, now: now, history: History(store.Pool, key: key));
        var user = await store.Database.ValueAsync<string>("SELECT user_id FROM control.imported_rows");
        Assert.StartsWith("p_", user, StringComparison.Ordinal);

        var requests = new ErasureRequests(store.Pool);
        await requests.CreateAsync("default", user, null, null, default);
        var request = Assert.Single(await requests.PendingAsync(ErasureRequests.Postgres, default));
        var erasure = new PostgresErasure(store.Sessions, AllFeatures.Catalog);
        Assert.Equal("control.imported_rows", Assert.Single(await erasure.FindAsync(request, default)).Key);
        await erasure.EraseAsync(request, default);
        // An import that started before the erasure doesn't bring the user back.
        await ImportAsync(Table, now: now, history: History(store.Pool, key: key));
        Assert.Equal(0, await store.CountAsync("control.imported_rows"));
    }

    [Fact]
    public async Task Without_a_usable_database_the_table_is_imported_with_a_warning()
    {
        await using var store = await Store.EmptyAsync();
        var result = await ImportAsync(Header + Streets + Parks, history: History(store.Pool));
        Assert.Equal(7, Imported.HoursOf(result));
        Assert.Equal(["history_unavailable"], result.Warnings);
    }

    /// <summary>
    /// The ids in the fixture come from running the first release with table imports. Never edit them.
    /// </summary>
    [Fact]
    public async Task Rows_that_the_first_release_imported_are_not_added_again()
    {
        await using var store = await Store.MigratedAsync();
        var path = Repository.Fixture("legacy-table-ids.ndjson");
        foreach (var line in await File.ReadAllLinesAsync(path, Encoding.UTF8))
        {
            var pinned = JsonNode.Parse(line)!;
            var (table, rows) = ((string)pinned["table"]!, (int)pinned["read_differently"]!);
            var ids = pinned["ids"]!.AsArray().Select(id => Guid.Parse((string)id!)).ToArray();
            await store.ExecuteAsync("DELETE FROM pipeline.event_ledger");
            await StoreAsync(store, ids);
            var result = await ImportAsync(table, (string)pinned["query"]!, history: History(store.Pool));
            var added = result.Events.Count(e => !ImportBatchWriter.IdsOf("table", e).Any(ids.Contains));
            Assert.Equal(
                (table, null, 0, 0, rows, rows > 0),
                (
                    table,
                    result.Problem?.Code,
                    added,
                    result.Session.Rejected,
                    result.Session.LegacyRows,
                    result.Warnings.Contains("earlier_reading_kept")
                )
            );
            Assert.NotEmpty(ImportReport.Of(result.Session, isDryRun: true).Totals);
        }
    }

    /// <summary>The ids in the fixture come from running release 0.2.0. Never edit them.</summary>
    [Fact]
    public async Task Only_the_rows_that_the_second_release_left_out_are_added()
    {
        await using var store = await Store.MigratedAsync();
        foreach (var line in await File.ReadAllLinesAsync(Repository.Fixture("table-ids-0.2.0.ndjson"), Encoding.UTF8))
        {
            var pinned = JsonNode.Parse(line)!;
            Guid[] Ids(string name) => [.. pinned[name]!.AsArray().Select(id => Guid.Parse((string)id!))];
            var (table, ids, hours) = ((string)pinned["table"]!, Ids("ids"), (double)pinned["hours_added"]!);
            await StoreAsync(store, ids);
            await store.ExecuteAsync(
                """
                INSERT INTO control.imported_rows
                    (tenant, received_at, row_id, user_id, day, begins_at, ends_at, is_reservation)
                SELECT $2, now(), unnest($1::uuid[]), 'ada', now(), now(), now(), false
                """,
                Ids("recorded_rows"),
                "default"
            );
            var bytes = EncodingNames.Find((string?)pinned["encoding"] ?? "utf-8")!.GetBytes(table);
            var result = await ImportAsync(bytes, (string)pinned["query"]!, history: History(store.Pool));
            var added = result with
            {
                Events = [.. result.Events.Where(e => !ImportBatchWriter.IdsOf("table", e).Any(ids.Contains))],
            };
            Assert.Equal(
                (table, null, 0, (int)pinned["read_differently"]!, hours, hours > 0),
                (
                    table,
                    result.Problem?.Code,
                    result.Session.Rejected,
                    result.Session.LegacyRows,
                    Imported.HoursOf(added),
                    added.Events.Count > 0
                )
            );
        }
    }

    /// <summary>
    /// The ids in the fixture come from importing each table with release 0.4.0 and its suggestion. Never edit them.
    /// </summary>
    [Fact]
    public async Task Ranges_that_were_stored_as_times_with_offsets_are_not_added_again()
    {
        await using var store = await Store.MigratedAsync();
        foreach (var line in await File.ReadAllLinesAsync(Repository.Fixture("table-ids-0.4.0.ndjson"), Encoding.UTF8))
        {
            var pinned = JsonNode.Parse(line)!;
            var table = (string)pinned["table"]!;
            Guid[] ids = [.. pinned["ids"]!.AsArray().Select(id => Guid.Parse((string)id!))];
            await StoreAsync(store, ids);
            Task<Imported> SendAsync(string query) => ImportAsync(table, query, history: History(store.Pool));
            double HoursAdded(Imported result) =>
                Imported.HoursOf(
                    result with
                    {
                        Events = [.. result.Events.Where(e => !ImportBatchWriter.IdsOf("table", e).Any(ids.Contains))],
                    }
                );

            var asBefore = await SendAsync((string)pinned["query"]!);
            var first = await SendAsync("");
            var asSuggested = first.Problem is null ? first : await SendAsync(first.SuggestedQuery);

            Assert.Equal(
                (table, 0, null, (int)pinned["read_differently"]!, (double)pinned["hours_added"]!),
                (
                    table,
                    HoursAdded(asBefore),
                    asSuggested.Problem?.Code,
                    asSuggested.Session.LegacyRows,
                    HoursAdded(asSuggested)
                )
            );
        }
    }

    /// <param name="stored">A table that gives the events that release 0.4.0 stored for the row in question.</param>
    [Theory]
    [InlineData(
        "Name,Project,Date,Start,Hours\nada,p,2026-11-27,14:00,2",
        "Name,Project,Date,Shift,Hours\nada,p,2026-11-27,14:00,2\nada,p,2026-11-30,09:00-13:00,4",
        "Hours",
        4
    )]
    [InlineData(
        "Row id,User,Project,Timestamp,Hours\n7,ada,p,2026-11-27T09:00-09:15,0.25",
        "Row id,User,Project,Date,Shift,Hours\n7,ada,p,2026-11-27,09:00-09:15,0.25",
        "Hours",
        0
    )]
    [InlineData(
        "Name,Project,Date,Start,Hours\nada,p,2026-11-27,2026-11-27T09:00-11:00,2",
        "Name,Project,Date,Shift,Hours\nada,p,2026-11-27,09:00-11:00,2",
        "Shift",
        0
    )]
    public async Task A_stored_row_of_a_table_with_ranges_is_not_added_again(
        string stored,
        string table,
        string duration,
        double hours
    )
    {
        await using var store = await Store.MigratedAsync();
        var earlier = await ImportAsync(stored);
        await StoreAsync(store, [.. earlier.Events.SelectMany(e => ImportBatchWriter.IdsOf("table", e))]);

        var result = await ImportAsync(table, $"duration={duration}", history: History(store.Pool));

        Assert.Equal((1, hours), (result.Session.LegacyRows, Imported.HoursOf(result)));
    }

    [Theory]
    [InlineData("images annotated")]
    [InlineData("数量")]
    public async Task A_row_with_an_id_that_this_release_imported_can_still_grow(string count)
    {
        await using var store = await Store.MigratedAsync();
        var row = $"id,user,project,finished at,hours,{count}\n7,ada,streets,2026-12-01 12:00,2,";
        var first = await ImportAsync(row + "3", history: History(store.Pool));
        await StoreAsync(store, [.. first.Events.Select(e => EventIdentity.OfSource("table", e.SourceKey))]);
        var grown = await ImportAsync(row + "5", history: History(store.Pool));
        Assert.Equal((5, 0), (grown.Objects.Count(), grown.Session.LegacyRows));
    }

    [Fact]
    public async Task A_task_of_a_skipped_row_still_gets_its_verdict()
    {
        await using var store = await Store.MigratedAsync();
        const string Row = "task,user,project,date,hours,images,status\n7,ada,streets,2026-12-01,1,30,";
        var legacy = await ImportAsync(Row + "submitted", "count=");
        Guid IdOf(ImportedEvent e) => EventIdentity.OfSource("table", e.SourceKey);
        await StoreAsync(store, [.. legacy.Events.Select(IdOf)]);
        var result = await ImportAsync(Row + "approved", history: History(store.Pool));
        Assert.Equal(
            "mark_valid",
            $"{Assert.Single(result.Events.ExceptBy(legacy.Events.Select(IdOf), IdOf)).Data["type"]}"
        );
    }

    static Task StoreAsync(Store store, Guid[] ids) =>
        store.ExecuteAsync(
            """
            INSERT INTO pipeline.event_ledger (event_id, "offset", logged_at, log_id, tenant, digest)
            SELECT unnest($1::uuid[]), 0, now(), 1, $2, ''
            """,
            ids,
            "default"
        );
}
