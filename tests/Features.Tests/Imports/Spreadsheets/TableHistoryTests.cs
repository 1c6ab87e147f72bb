using Npgsql;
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

    static TableHistory History(NpgsqlDataSource database, bool isDryRun = false, string? key = null) =>
        new(database, new Pseudonyms(new PrivacyOptions { PseudonymKey = key ?? "" }), isDryRun);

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
}
