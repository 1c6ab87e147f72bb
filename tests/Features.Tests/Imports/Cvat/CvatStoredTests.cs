using System.Text.Json;
using System.Text.Json.Nodes;
using Pipeline.Features.Imports.Notes;
using Pipeline.Helpers.Imports;
using Pipeline.Hosting.Privacy;
using Pipeline.Operations.Erasure;
using Pipeline.Operations.Erasure.Postgres;
using Pipeline.Support;
using static Pipeline.Helpers.Imports.CvatBody;

namespace Pipeline.Features.Tests.Imports.Cvat;

/// <summary>CVAT events that depend on each other and arrive in different requests.</summary>
public sealed class CvatStoredTests
{
    const int Ada = 7,
        Ben = 8,
        Manager = 1;

    static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Theory, Slow]
    [InlineData("")]
    [InlineData("5555555555555555555555555555555555555555555555555555555555555555")]
    public async Task Handovers_uploads_and_deletions_count_once_regardless_of_request_order(string pseudonymKey)
    {
        await using var pipeline = await PipelineUnderTest.CreateAsync(2);
        var api = (await pipeline.StartIngestAsync(("Pipeline__Privacy__PseudonymKey", pseudonymKey))).Url;
        JsonObject[] events =
        [
            .. Job(1, Save(Ada, 11), JobChange("stage", "validation", Manager, 12), Completed(Ben, 13)),
            .. Job(2, Completed(Ben, 23), JobChange("stage", "validation", Manager, 22), Save(Ada, 21)),
            .. Job(3, Save(Ada, 31), Completed(Ada, 32), JobChange("stage", "acceptance", Manager, 33)),
            .. Job(4, Save(Ada, 41), JobChange("stage", "acceptance", Manager, 43), Completed(Ada, 42)),
            .. Job(
                5,
                Event("import:dataset", "server", 50).In("""{"id":"a1"}"""),
                Save(Manager, 51).In("""{"id":"a1"}"""),
                JobChange("stage", "validation", Manager, 52),
                Completed(Ben, 53)
            ),
            .. Job(6, Event("delete:job", "server", 61)),
            .. Job(7, JobChange("state", "in progress", Ada, 71), Event("create:job", "server", 72)),
            .. Job(8, Merged(81)),
            .. Job(9, Merged(91), JobChange("stage", "validation", Manager, 92), Completed(Ben, 93)),
        ];
        await PostAsync(api, "?dry_run=true", Lines(events));
        Assert.Equal(0, await pipeline.Database.ValueAsync<long>("SELECT count(*) FROM control.import_notes"));
        // The processors aren't running yet, so no event is stored when the next one arrives.
        foreach (var e in events)
            await PostAsync(api, "", Lines(e));
        await PostAsync(api, "", Export(",", events));
        await pipeline.StartProcessorsAsync();
        await pipeline.WaitUntilStoredAsync();
        await pipeline.WaitForTaskStatesAsync();

        Assert.Equal(0, (await PostAsync(api, "", Export(",", events))).GetProperty("accepted").GetInt32());
        var ada = new Pseudonyms(new PrivacyOptions { PseudonymKey = pseudonymKey }).Pseudonymize("default", "cvat:7");
        Assert.Equal(
            [$"job-1 {ada}", $"job-2 {ada}", $"job-3 {ada}", $"job-4 {ada}"],
            await RowsAsync("SELECT task_id || ' ' || user_id FROM pipeline.task_submissions ORDER BY 1")
        );
        Assert.Equal(
            [$"{ada} 4 4"],
            await RowsAsync(
                """
                SELECT concat_ws(' ', user_id, sum(items), sum(completed)) FROM pipeline.activity
                GROUP BY user_id HAVING sum(items) <> 0 OR sum(completed) <> 0
                """
            )
        );
        Assert.Equal(
            [
                "job-1 submitted",
                "job-2 submitted",
                "job-3 accepted",
                "job-4 accepted",
                "job-5 submitted",
                "job-7 to_do",
                "job-8 submitted",
                "job-9 submitted",
            ],
            await RowsAsync("SELECT task_id || ' ' || state FROM pipeline.annotation_tasks ORDER BY 1")
        );
        Assert.Equal([ada], await RowsAsync("SELECT DISTINCT user_id FROM control.import_notes WHERE kind = 'saved'"));

        Task<List<string>> RowsAsync(string sql) => pipeline.Database.RowsAsync(sql, r => r.GetString(0));
    }

    [Fact]
    public async Task An_erasure_removes_the_user_from_import_notes_and_a_reimport_does_not_restore_them()
    {
        await using var store = await Store.MigratedAsync();
        var notes = new ImportNoteStore(store.Pool, new Pseudonyms(new PrivacyOptions()), TimeProvider.System);
        var saves = Lines(Save(Ben, 10), Save(Ada, 20));
        await ReadAsync(saves, notes);
        var requests = new ErasureRequests(store.Pool);
        await requests.CreateAsync("default", "cvat:7", null, null, Cancellation);
        var request = Assert.Single(await requests.PendingAsync(ErasureRequests.Postgres, Cancellation));
        var erasure = new PostgresErasure(store.Sessions, AllFeatures.Catalog);
        Assert.Equal("control.import_notes", Assert.Single(await erasure.FindAsync(request, Cancellation)).Key);
        await erasure.EraseAsync(request, Cancellation);
        Assert.Empty(await erasure.FindAsync(request, Cancellation));

        // Ben saved the job before the erased user did, but the submission must not be attributed to him.
        var again = await ReadAsync(saves + Lines(JobChange("stage", "validation", Manager, 30)), notes);
        Assert.DoesNotContain(again.Events, e => (string?)e.Data["type"] == "complete");
        Assert.Equal(0, await store.CountAsync("control.import_notes WHERE user_id = 'cvat:7'"));
    }

    [Fact]
    public async Task An_erasure_clears_only_the_import_notes_of_its_tenant_and_time_range()
    {
        await using var store = await Store.MigratedAsync();
        var notes = new ImportNoteStore(store.Pool, new Pseudonyms(new PrivacyOptions()), TimeProvider.System);
        await ReadAsync(Lines(Save(Ada, 10), Save(Ada, 20), Save(Ada, 30)), notes);
        var requests = new ErasureRequests(store.Pool);
        await requests.CreateAsync("other", "cvat:7", null, null, Cancellation);
        await requests.CreateAsync("default", "cvat:7", At(20), At(30), Cancellation);
        foreach (var request in await requests.PendingAsync(ErasureRequests.Postgres, Cancellation))
            await new PostgresErasure(store.Sessions, AllFeatures.Catalog).EraseAsync(request, Cancellation);
        Assert.Equal(
            ["cvat:7", "", "cvat:7"],
            await store.Database.RowsAsync(
                "SELECT coalesce(user_id, '') FROM control.import_notes ORDER BY occurred_at",
                r => r.GetString(0)
            )
        );

        static DateTime At(int after) => DateTime.UnixEpoch.AddSeconds(Morning + after);
    }

    [Fact, Slow]
    public async Task Import_notes_expire_based_on_the_time_of_the_import()
    {
        await using var pipeline = await PipelineUnderTest.CreateAsync(1);
        var api = (await pipeline.StartIngestAsync()).Url;
        await PostAsync(api, "", Lines(Save(Ada, 10), Save(Ben, 20)));
        await pipeline.Database.RowsAsync(
            "UPDATE control.import_notes SET received_at = received_at - interval '3 days' WHERE user_id = 'cvat:7'",
            _ => 0
        );
        await pipeline.StartProcessorsAsync(
            ("Pipeline__Retention__Rows", "2.00:00:00"),
            ("Pipeline__Retention__Interval", "00:00:01")
        );
        var remaining = await Until.DoneAsync(
            "a note has expired",
            () => pipeline.Database.RowsAsync("SELECT user_id FROM control.import_notes", r => r.GetString(0)),
            users => users.Count < 2
        );
        Assert.Equal(["cvat:8"], remaining);
    }

    [Fact]
    public async Task A_merge_that_an_earlier_release_imported_as_a_completion_adds_no_event()
    {
        await using var store = await Store.MigratedAsync();
        var notes = new ImportNoteStore(store.Pool, new Pseudonyms(new PrivacyOptions()), TimeProvider.System);
        var review = Lines(JobChange("stage", "validation", Manager, 20), Save(Ben, 30), Completed(Ben, 40));
        var first = await ReadAsync(Lines(Completed(Manager, 10)) + review, notes);
        var again = await ReadAsync(Lines(Merged(10)) + review, notes);
        Assert.Equal(first.Events.Select(e => e.SourceKey), again.Events.Select(e => e.SourceKey));
    }

    [Fact]
    public async Task A_handover_keeps_the_user_id_from_the_file_when_pseudonyms_are_enabled()
    {
        await using var store = await Store.MigratedAsync();
        var pseudonyms = new Pseudonyms(new PrivacyOptions { PseudonymKey = new string('5', 64) });
        var result = await ReadAsync(
            Lines(Save(Ada, 10), JobChange("stage", "validation", Manager, 30)),
            new ImportNoteStore(store.Pool, pseudonyms, TimeProvider.System)
        );
        Assert.Equal(["cvat:7", "cvat:7"], result.Events.Select(e => e.UserId));
    }

    [Fact]
    public async Task A_file_is_imported_with_a_warning_if_import_notes_are_unavailable()
    {
        await using var store = await Store.EmptyAsync();
        var notes = new ImportNoteStore(store.Pool, new Pseudonyms(new PrivacyOptions()), TimeProvider.System);
        var result = await ReadAsync(Lines(Save(Ada, 20), JobChange("stage", "validation", Manager, 30)), notes);
        Assert.Equal(["create", "complete"], result.Events.Select(e => (string?)e.Data["type"]));
        Assert.Equal("history_unavailable", Assert.Single(result.Session.Warnings).Reason);
    }

    static JsonObject Completed(int user, int after) => JobChange("state", "completed", user, after);

    static JsonObject Merged(int after) => Completed(Manager, after).In("""{"id":"c3","user_agent":null}""");

    static IEnumerable<JsonObject> Job(int id, params JsonObject[] events) =>
        events.Prepend(Event("create:job", "server", id)).Select(e => e.With("job_id", id));

    /// <summary>Omits the importer's name, so that Ingest has to detect the format.</summary>
    static async Task<JsonElement> PostAsync(Uri api, string query, string body)
    {
        using var content = new StringContent(body);
        using var response = await PipelineUnderTest.Http.PostAsync(new Uri(api, $"api/v1/sources{query}"), content);
        var report = await response.EnsureSuccessStatusCode().Content.ReadFromJsonAsync<JsonElement>(Cancellation);
        Assert.StartsWith("CVAT events", report.GetProperty("format").GetString());
        Assert.Equal(0, report.GetProperty("refused").GetInt32());
        return report;
    }
}
