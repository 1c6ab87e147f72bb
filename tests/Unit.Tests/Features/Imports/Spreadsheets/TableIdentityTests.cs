using System.Text;
using System.Text.Json.Nodes;
using Pipeline.Contracts.Events;
using Pipeline.Features.Imports;
using static Pipeline.Helpers.Imports.TableUnderTest;

namespace Pipeline.Unit.Tests.Features.Imports.Spreadsheets;

/// <summary>How rows are recognized when a table is imported again.</summary>
public sealed class TableIdentityTests
{
    const string Header = "user,project,date,count,minutes,comment\n";

    static async Task<HashSet<string>> IdsAsync(string table, string query = "")
    {
        var result = await ImportAsync(table, query);
        Assert.Null(result.Problem);
        var ids = result.Events.Select(e => e.SourceKey).ToHashSet();
        Assert.Equal(result.Events.Count, ids.Count);
        return ids;
    }

    [Fact]
    public async Task Rows_keep_the_ids_that_release_0_5_0_gave_them()
    {
        var tables = File.ReadAllLines(Repository.Fixture("table-ids-0.5.0.ndjson"));
        Assert.NotEmpty(tables);
        foreach (var pinned in tables.Select(line => JsonNode.Parse(line)!))
        {
            var result = await ImportAsync((string)pinned["table"]!, $"dry_run=true&{pinned["query"]}");
            var ids = result.Events.Select(e => EventIdentity.OfSource("table", e.SourceKey));
            Assert.Equal(
                $"{pinned["table"]} {pinned["ids"]}",
                $"{pinned["table"]} {string.Join(' ', ids.Select(id => $"{id}"[^8..]))}"
            );
        }
    }

    [Fact]
    public async Task A_table_that_grew_adds_only_its_new_rows_in_any_order()
    {
        const string A = "ada,streets,2026-12-01,3,9,\n",
            B = "bob,streets,2026-12-01,2,9,\n",
            C = "ada,streets,2026-12-08,4,9,\n";
        var first = await IdsAsync(Header + A + A + B);
        Assert.Equal(8, first.Count);
        Assert.Equal(first, await IdsAsync(Header + B + A + A));
        var grown = await IdsAsync(Header + C + A + B + A + A);
        Assert.Superset(first, grown);
        Assert.Equal(8 + 4 + 3, grown.Count);
    }

    [Theory]
    [InlineData("")]
    // Programs add a time to every date of a column as soon as one has a time.
    [InlineData(" 00:00:00")]
    public async Task Imported_hours_stay_hours_when_a_new_row_has_a_time_of_day(string midnight)
    {
        const string Before = "Name,Project,Date,Hours\nada,streets,2026-12-01,1.5\nbob,streets,2026-12-01,\n";
        var first = await IdsAsync(Before);
        Assert.Equal(6, first.Count);
        var grown = await ImportAsync(
            Before.Replace("-01,", $"-01{midnight},") + "ada,streets,2026-12-08 14:05:00,0.2"
        );
        Assert.Superset(first, grown.Events.Select(e => e.SourceKey).ToHashSet());
        Assert.Equal(7, grown.Events.Count);
        Assert.Single(grown.Objects);
        Assert.StartsWith("1 in each row with a time of day", grown.Column("count").How, StringComparison.Ordinal);
        // If such rows were imported as objects, their alternate keys match them.
        var others = grown.Events.Select(e => e.AlternateKey).OfType<string>().ToHashSet();
        Assert.Equal(6, others.Count);
        Assert.Superset(others, await IdsAsync(Before, "default_count=1"));
    }

    [Fact]
    public async Task A_table_saved_in_another_format_has_the_same_keys()
    {
        var first = await IdsAsync(Header + "ada,streets,2026-12-13,3,90,\n");
        Assert.Equal(
            first,
            await IdsAsync(
                "Comment;User;Date;Objects;Hours\nnew;ada;13.12.2026 00:00;3,0;1,5\n",
                "default_project_id=streets&time_zone=Asia/Tokyo"
            )
        );
    }

    [Theory]
    [InlineData("1.000;10", "decimal_sign=comma", 1000)]
    [InlineData("1.000;10", "decimal_sign=point", 1)]
    [InlineData("1.000;10,5", "", 1000)]
    [InlineData("1.000;10.5", "", 1)]
    [InlineData("1,000;10", "", 1000)]
    public async Task The_decimal_sign_determines_the_thousands_separator_and_the_first_object_keeps_its_key(
        string row,
        string query,
        int objects
    )
    {
        const string Table = "user;project;date;count;minutes\nada;p;2026-12-01;";
        var ids = await IdsAsync(Table + row, query);
        Assert.Equal(objects, ids.Count);
        Assert.Superset(await IdsAsync(Table + row.Replace("1.000", "1")), ids);
    }

    [Fact]
    public async Task A_row_with_an_id_keeps_its_key_when_other_cells_change()
    {
        const string Before = "id,user,project,finished at,type,seconds\n7,ada,streets,2026-12-01 14:05,box,5";
        Assert.Equal(
            await IdsAsync(Before),
            await IdsAsync(
                Before.Replace("ada", "bob").Replace("14:05", "15:00").Replace(",5", ",50").Replace("box", "mask")
            )
        );
        Assert.Empty((await IdsAsync(Before)).Intersect(await IdsAsync(Before.Replace("streets", "parks"))));
    }

    [Fact]
    public async Task A_task_that_progresses_adds_only_its_new_status()
    {
        const string Before = "task,user,project,date,status,minutes\n7,ada,streets,2026-12-01,submitted,20";
        var first = await IdsAsync(Before);
        var then = await IdsAsync(Before.Replace("submitted", "approved"));
        Assert.Superset(first, then);
        Assert.EndsWith("mark_valid", Assert.Single(then.Except(first)), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("to do", "in progress")]
    [InlineData("in progress", "skipped")]
    [InlineData("skipped", "done")]
    [InlineData("done", "rejected")]
    [InlineData("rejected", "approved")]
    public async Task A_new_status_is_later_than_the_old_one_although_the_date_is_the_same(string old, string then)
    {
        const string Row = "task,user,project,date,reviewer,status\n7,ada,streets,2026-12-01,eve,";
        var first = (await ImportAsync(Row + old)).Events;
        var added = (await ImportAsync(Row + then)).Events.ExceptBy(first.Select(e => e.SourceKey), e => e.SourceKey);
        Assert.True(added.Max(e => e.At) > first.Max(e => e.At));
    }

    [Fact]
    public async Task Rows_dated_today_keep_their_keys_in_a_later_import()
    {
        const string Today = Header + "ada,streets,2026-12-31,3,300,\nada,parks,2026-12-31,2,180,\n";
        async Task<string[]> IdsAtAsync(string now) =>
            [.. (await ImportAsync(Today, now: DateTimeOffset.Parse(now))).Events.Select(e => e.SourceKey)];
        var first = await IdsAtAsync("2026-12-31T10:00Z");
        Assert.Equal(first, await IdsAtAsync("2026-12-31T18:00Z"));
        Assert.Equal(first, await IdsAtAsync("2027-01-05T10:00Z"));
    }

    [Fact]
    public async Task An_id_column_with_duplicates_is_rejected()
    {
        var table = await ImportAsync("id,user,project,date,type\n5,ada,p,2026-12-01,box\n5,ada,p,2026-12-02,box");
        Assert.Equal(("ambiguous_table", "id"), (table.Problem?.Code, table.Problem?.Parameter));
        Assert.Contains("(row 2, row 3)", table.Problem!.Detail, StringComparison.Ordinal);
        // Here the id identifies a person.
        Assert.Equal(2, (await IdsAsync("ID,Name,Project,Date\n5,ada,p,2026-12-01\n5,ada,p,2026-12-02")).Count);
    }

    [Fact]
    public async Task A_large_table_is_delivered_in_chunks()
    {
        var rows = string.Concat(Enumerable.Range(0, 2500).Select(i => $"ada,p,2026-12-01 10:00,{i}\n"));
        var table = await ImportAsync("user,project,timestamp,type\n" + rows);
        Assert.Equal(2500, table.Events.Count);
        Assert.True(table.Events.Count > ImportSession.ChunkEventsMax);
    }
}
