using System.Text.Json.Nodes;
using Pipeline.Analysis.Schedules;
using Pipeline.Analysis.Schedules.Judging;
using Pipeline.Analysis.Schedules.Running;
using Pipeline.Sinks.Schedules;
using Pipeline.Support;

namespace Pipeline.Analysis.Tests.Schedules;

public sealed class ScheduleRegistryTests
{
    readonly DateTime _due = DateTime.UtcNow.Date.AddHours(DateTime.UtcNow.Hour - 12);

    Schedule Read(string name, string algorithm = "sum") =>
        ScheduleFile.Parse(
            $"- {{ name: {name}, algorithm: {algorithm}, cron: '0 {_due.Hour} * * *', input: {{ name: e, window: 7d }} }}",
            "schedules.yaml"
        )[0];

    [Fact]
    public async Task A_new_schedule_does_not_catch_up_on_an_old_run()
    {
        await using var store = await Store.MigratedAsync();

        await new ScheduleRegistry(store.Pool).RegisterAsync(Read("added"), isJustLoaded: true, default);

        Assert.Single(await new ScheduleStates(store.Pool).ListAsync(null, default));
        Assert.Empty(await new ScheduleStore(store.Pool).ReadWorkAsync(default));
    }

    [Theory]
    [InlineData("filter: { data.failed: True }", """ "filter":{"data.failed":true}""")]
    [InlineData("filter: [tool=pc, data.ms>10]", """ "filter":["tool=pc","data.ms>10"]""")]
    [InlineData("project_id: 12", """ "project_id":"12" """)]
    [InlineData("user_id: ada", null)]
    [InlineData("filter: { data.reviewer: ada }", null)]
    [InlineData("filter: { data.reviewer: 42 }", null)]
    [InlineData("filter: [data.user_id>=471100]", null)]
    [InlineData("filter: [data.note!=ada]", null)]
    [InlineData("share: [data.note=ada]", null)]
    public async Task A_schedule_of_the_file_has_an_outline_unless_it_could_name_a_person(string input, string? json)
    {
        await using var store = await Store.MigratedAsync();
        var schedule = ScheduleFile.Parse(
            $"- {{ name: s, algorithm: threshold, parameters: {{ max: 5 }}, cron: '0 0 * * *', time_zone: Asia/Tokyo, input: {{ name: e, window: 7d, {input} }} }}",
            "schedules.yaml"
        )[0];
        var expected = json is null
            ? null
            : JsonNode.Parse($$"""{"time_zone":"Asia/Tokyo","parameters":{"max":5},"input":{"name":"e",{{json}} } }""");
        var registry = new ScheduleRegistry(store.Pool);

        await registry.RegisterAsync(schedule, isJustLoaded: true, default);
        await AssertOutlineAsync();
        // The migration leaves the column empty, and an unchanged schedule isn't registered again.
        await store.Database.RowsAsync("UPDATE control.schedules SET outline = NULL", _ => 0);
        await registry.TouchAsync([schedule], default);
        await AssertOutlineAsync();

        async Task AssertOutlineAsync()
        {
            var outline = Assert.Single(await new ScheduleStates(store.Pool).ListAsync(null, default)).Outline;
            Assert.Equal(expected?.ToJsonString(), JsonNode.Parse(outline ?? "null")?.ToJsonString());
        }
    }

    [Fact]
    public async Task The_definition_that_was_loaded_last_wins_until_its_process_is_gone()
    {
        await using var store = await Store.MigratedAsync();
        var (registry, runs) = (new ScheduleRegistry(store.Pool), new ScheduleStore(store.Pool));
        var (old, changed) = (Read("s"), Read("s", "max"));
        await registry.RegisterAsync(old, isJustLoaded: true, default);
        await registry.RegisterAsync(changed, isJustLoaded: true, default);
        var started = Assert.Single(await runs.ReadWorkAsync(default));

        await registry.RegisterAsync(old, isJustLoaded: false, default);
        Assert.Empty(await registry.TouchAsync([old], default));

        await store.Database.RowsAsync("UPDATE control.schedules SET seen_at = now() - interval '31 seconds'", _ => 0);
        await registry.RegisterAsync(old, isJustLoaded: false, default);
        Assert.Equal([old.Key], await registry.TouchAsync([old], default));
        // The other definition's run can no longer set the state.
        Assert.Null(await runs.SaveAsync(started, Verdict.Failure("Too late."), default));
    }
}
