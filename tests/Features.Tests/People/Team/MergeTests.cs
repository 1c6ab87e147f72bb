using Pipeline.Features.People.Team;
using Pipeline.Hosting.Privacy;
using Pipeline.Operations.Erasure;
using Pipeline.Operations.Erasure.Postgres;
using Pipeline.Sinks.Queries;

namespace Pipeline.Features.Tests.People.Team;

[Collection(nameof(TeamHost))]
public sealed class MergeTests(TeamHost host)
{
    [Fact]
    [Smoke]
    public async Task Undoing_a_merge_restores_the_name_the_team_and_the_merged_ids()
    {
        var team = await host.AddPeopleAsync("a", "b/1", "c");
        await team.MergeAsync("a", "b/1");
        var before = await team.SucceedAsync("PUT", "team/people/a", new { user_name = "Bea", team = "North" });
        await team.MergeAsync("b%2F1", "c");
        Assert.Equal("a b/1", await team.ListAsync("team/people/a", "merged_ids"));
        Assert.Equal("", await team.ListAsync("stats/people?team=North", "people"));

        Assert.Equal(before.Text, (await team.SucceedAsync("DELETE", "team/merges/b%2F1")).Text);
        Assert.Equal("b/1 c", await team.ListAsync("team/people", "people"));
    }

    [Fact]
    public async Task Impossible_merges_are_rejected_and_a_repeated_one_succeeds()
    {
        await host.AddPeopleAsync("other-tenant");
        var team = await host.AddPeopleAsync("a", "b", "c", "cvat:nobody");
        await team.MergeAsync("a", "b");
        await team.MergeAsync("a", "b");
        (string, string?, int, string)[] cases =
        [
            ("c", "c", 409, "same_person"),
            ("b", "a", 409, "same_person"),
            ("a", "c", 409, "already_merged"),
            ("c", "other-tenant", 404, "unknown_user"),
            ("cvat:nobody", "c", 404, "unknown_user"),
            ("c", "\0", 400, "invalid_id"),
            ("c", null, 400, "malformed_json"),
        ];
        foreach (var (id, into, status, code) in cases)
            (await team.SendAsync("PUT", $"team/merges/{id}", new { into })).AssertProblem(status, code);
        var reader = await team.AsReaderAsync("");
        (await reader.SendAsync("DELETE", "team/merges/a")).AssertProblem(403, "scope_missing");
    }

    [Fact]
    public async Task A_user_bound_key_can_query_the_persons_other_ids_until_the_merge_is_undone()
    {
        var team = await host.AddPeopleAsync("a", "b", "c");
        var own = await team.AsReaderAsync("user_id=a");
        await team.MergeAsync("a", "b");
        Assert.Equal(200, (await own.SendAsync("GET", "stats/timesheet?user_id=b")).Status);
        (await own.SendAsync("GET", "stats/timesheet?user_id=c")).AssertProblem(403, "outside_of_key");
        (await own.SendAsync("GET", "stats/timesheet")).AssertProblem(403, "outside_of_key");
        await team.SendAsync("DELETE", "team/merges/a");
        (await own.SendAsync("GET", "stats/timesheet?user_id=b")).AssertProblem(403, "outside_of_key");
    }

    [Fact]
    public async Task Concurrent_merges_make_no_cycle_and_stop_at_the_limit()
    {
        const int count = MergeStore.IdsPerPersonMax;
        var merges = new MergeStore(host.Store.Pool);
        var results = await Task.WhenAll(
            Enumerable.Range(0, count).Select(i => merges.MergeAsync("ring", $"{i}", $"{(i + 1) % count}", default))
        );

        Assert.Equal("same_person", Assert.Single(results, problem => problem is not null)!.Code);
        var person = Assert.Single(await new PeopleStore(host.Store.Pool).ListAsync("ring", null, count, default));
        Assert.Equal(count - 1, person.MergedIds.Count);
        Assert.Equal("too_many_ids", (await merges.MergeAsync("ring", "more", "0", default))?.Code);
    }

    [Fact]
    public async Task Erasing_any_id_of_a_person_lists_and_erases_all_of_their_ids()
    {
        var team = await host.AddPeopleAsync("a", "b", "c", "d");
        await team.MergeAsync("b", "a");
        await team.MergeAsync("c", "a");
        const string ids = """["b","a","c"]""";
        Assert.Equal(ids, $"{(await team.GetAsync("erasures/preview/b")).GetProperty("user_ids")}");

        var receipt = (await team.SucceedAsync("DELETE", "events/events/b")).Json;
        Assert.Equal(ids, $"{receipt.GetProperty("user_ids")}");
        var (requests, eraser) = (
            new ErasureRequests(host.Store.Pool),
            new PostgresErasure(host.Store.Sessions, AllFeatures.Catalog)
        );
        var pending = await requests.PendingAsync(ErasureRequests.Postgres, default);
        foreach (var request in pending.Where(r => r.Tenant == team.Tenant).Reverse())
        {
            Assert.Equal("pending", receipt.GetProperty("status").GetString());
            await eraser.EraseAsync(request, default);
            Assert.Empty(await eraser.FindAsync(request, default));
            await requests.RecordAttemptAsync(
                request.Id,
                ErasureRequests.Postgres,
                new Dictionary<string, long>(),
                null,
                true,
                default
            );
            receipt = await team.GetAsync($"erasures/{receipt.GetProperty("erasure_id")}");
        }

        Assert.Equal(
            "done [] 3",
            $"{receipt.GetProperty("status")} {receipt.GetProperty("user_ids")} {receipt.GetProperty("user_id_count")}"
        );
        Assert.Equal(3, receipt.GetProperty("stores")[0].GetProperty("deleted").GetProperty("events").GetInt32());
        Assert.Equal("d", await team.ListAsync("team/people", "people"));
    }

    [Fact]
    public async Task A_real_id_selects_the_ids_that_are_merged_with_its_pseudonym()
    {
        var pseudonyms = new Pseudonyms(
            new PrivacyOptions
            {
                PseudonymKey = Convert.ToBase64String([.. Enumerable.Range(0, 32).Select(i => (byte)i)]),
            }
        );
        var (ada, old) = (pseudonyms.Pseudonymize("hidden", "ada"), pseudonyms.Pseudonymize("hidden", "old"));
        var query = new MetricsQuery("hidden", "ada", null) { UserPseudonym = ada };
        Assert.Equivalent(
            new[] { "ada", ada, "old" },
            query.WithMerges(PersonMap.Empty.WithMerge(ada, "old")).UserIds,
            strict: true
        );

        await new MergeStore(host.Store.Pool).MergeAsync("hidden", ada, "old", default);
        var requests = new ErasureRequests(host.Store.Pool, pseudonyms);
        await using var session = await host.Store.Pool.OpenConnectionAsync();
        var people = await MergeReader.ReadAsync(session, "hidden", default);
        await requests.CreateAsync("hidden", "ada", null, null, default, ada, people);
        var pending = await requests.PendingAsync(ErasureRequests.Postgres, default);
        Assert.Equal(["old", old, "ada", ada], pending.Where(r => r.Tenant == "hidden").Select(r => r.UserId));
    }
}
