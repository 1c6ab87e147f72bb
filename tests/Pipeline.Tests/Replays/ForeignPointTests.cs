using System.Text.Json;
using Pipeline.Operations.Replays.Points;
using Pipeline.Pipeline.Tests.Commands;
using Pipeline.Pipeline.Tests.ServerSettings;
using Pipeline.Sinks.Postgres;
using Pipeline.Support;

namespace Pipeline.Pipeline.Tests.Replays;

/// <summary>Xtreme1's service writes to the same measurement. Rewrites and undos leave its points alone.</summary>
[Release]
public sealed class ForeignPointTests
{
    const string Series = "efficiency_events,event_type=annotation,project_id=p,user_id=ada";

    static readonly (string, string) ShortWrites = ("Pipeline__Influx__Timeout", "00:00:02");

    static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_rewrite_keeps_foreign_points_and_reports_an_outdated_point_that_it_cannot_separate()
    {
        await using var pipeline = await PipelineUnderTest.CreateAsync(1, withInflux: true);
        var influx = pipeline.Influx!;
        var processors = await pipeline.StartProcessorsAsync(ShortWrites);
        var ingest = await pipeline.StartIngestAsync(ReplayCalls.Operations);
        await Steps.SendAsync(ingest, Steps.Event(), Steps.Event());
        await Until.DoneAsync("the points are written", influx.PointsAsync, n => n == 2);
        await influx.WriteAsync(
            $"""
            {Series} foreign=1 {DaysAgo(400)}
            {Series} count=1i,event_id="outdated" {DaysAgo(30)}
            {Series} foreign=1 {DaysAgo(20)}
            {Series} count=1i,event_id="inseparable" {DaysAgo(10)}
            {Series},type=create foreign=1 {DaysAgo(10)}
            """
        );

        await RewriteAsync(pipeline);

        var fields = await influx.FieldCountsAsync();
        Assert.Equal((3, 3), (fields.GetValueOrDefault("foreign"), fields["event_id"]));
        await Steps.DoctorReportsAsync(ingest, processors, "another program", "pipeline tenants rewrite");
        await using var database = Npgsql.NpgsqlDataSource.Create(
            new PostgresOptions { ConnectionString = pipeline.Database.Uri }.Build("test")
        );
        var status = await PointRewrites.ReadAsync(database, "rev_1", Cancellation);
        Assert.Equal(PointState.Kept, status!.State);
        Assert.Matches("another program.*pipeline tenants rewrite", status.Problem);

        await influx.QueryV1Async("""DELETE FROM "efficiency_events" WHERE "type"::tag = 'create'""");
        await RewriteAsync(pipeline);

        fields = await influx.FieldCountsAsync();
        Assert.Equal((2, 2), (fields["foreign"], fields["event_id"]));
        await Until.DoneAsync(
            "doctor finds nothing",
            () => CommandLineTests.RunAsync(ingest.Url, "doctor", "--processors-url", $"{processors.Url}"),
            doctor => doctor.Code == 0
        );
    }

    [Fact]
    public async Task An_undo_keeps_foreign_points_of_the_same_tool_and_day()
    {
        await using var pipeline = await PipelineUnderTest.CreateAsync(1, withInflux: true);
        var influx = pipeline.Influx!;
        await pipeline.StartProcessorsAsync(ShortWrites);
        var ingest = await pipeline.StartIngestAsync(ReplayCalls.Operations);
        using var file = new StringContent("user,project,date,hours,objects\nada,p,2026-07-01,8,5\n");
        using var upload = await PipelineUnderTest.Http.PostAsync(
            new Uri(ingest.Url, "api/v1/sources/table"),
            file,
            Cancellation
        );
        var id = (await upload.Content.ReadFromJsonAsync<JsonElement>(Cancellation)).GetProperty("import_id");
        await pipeline.WaitUntilStoredAsync();
        var rows = await pipeline.CountAsync("pipeline.events");
        await Until.DoneAsync("the points are written", influx.PointsAsync, n => n == rows);
        var tool = await pipeline.Database.ValueAsync<string>("SELECT min(tool) FROM pipeline.events");
        var day = new DateTimeOffset(2026, 7, 1, 0, 0, 0, TimeSpan.Zero);
        for (var hour = 0; hour < 24; hour++)
            await influx.WriteAsync(
                $"{Series},tool={tool} foreign=1 {day.AddHours(hour).ToUnixTimeSeconds()}000000000"
            );

        using var undo = await PipelineUnderTest.Http.DeleteAsync(
            new Uri(ingest.Url, $"api/v1/imports/{id}"),
            Cancellation
        );
        await Until.DoneAsync(
            "the undo is applied to InfluxDB",
            () => pipeline.CountAsync("control.undos WHERE points_tried_at IS NOT NULL AND days = '{}'"),
            n => n == 1
        );

        var fields = await influx.FieldCountsAsync();
        Assert.Equal((24, 0), (fields.GetValueOrDefault("foreign"), fields.GetValueOrDefault("event_id")));
    }

    static async Task RewriteAsync(PipelineUnderTest pipeline)
    {
        Assert.Equal(0, (await pipeline.CommandAsync("Cli", ["tenants", "rewrite"])).ExitCode);
        await Until.DoneAsync(
            "the rewrite ends",
            () => pipeline.CountAsync("control.point_rewrites WHERE finished_at IS NOT NULL"),
            n => n == 1
        );
    }

    static string DaysAgo(int days) =>
        $"{new DateTimeOffset(DateTime.UtcNow.Date.AddDays(-days)).ToUnixTimeSeconds()}000000000";
}
