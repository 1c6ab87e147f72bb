using System.Text;
using Pipeline.Pipeline.Tests.Compatibility;
using Pipeline.Pipeline.Tests.EventPath;
using Pipeline.Support;
using Pipeline.Support.Oracle;

namespace Pipeline.Pipeline.Tests.Backups;

/// <summary>After PostgreSQL is lost, the pipeline resumes from a backup.</summary>
[Slow]
public sealed class BackupTests
{
    const int Partitions = 3;

    /// <summary>A user who appears only in events that arrive after the backup.</summary>
    const string Late = "late";

    /// <summary>A user who appears only in another user's event.</summary>
    const string Assignee = "only-an-assignee";

    static readonly Guid AssignmentId = Guid.NewGuid();

    static readonly TopicRecord Assignment = new(
        "carla"u8.ToArray(),
        Encoding.UTF8.GetBytes(
            $$$"""{"event_id":"{{{AssignmentId}}}","event_type":"task_status","timestamp":"2026-03-02T10:00:00Z","user_id":"carla","project_id":"p","data":{"type":"create","taskId":"t","assignee":"{{{Assignee}}}"}}"""
        )
    );

    [Fact]
    [Release]
    [ChildProcess("Processors")]
    public async Task A_backup_taken_under_load_restores_resumes_consuming_and_reapplies_later_erasures()
    {
        await using var pipeline = await PipelineUnderTest.CreateAsync(Partitions);
        using var folder = new BackupFolder(pipeline);
        var events = RealEvents.Sample(12_000);
        var records = Load.Records(events, 2, Partitions, CurrentTest.NewRandom()).ToArray();
        var erased = events.GroupBy(e => e.UserId).MaxBy(u => u.Count())!;
        // All events of the erased user are received before the erasure request, most of them after the backup.
        var isLater = records
            .Index()
            .ToLookup(
                r => r.Index > records.Length * 3 / 4 && !erased.First().Key.SequenceEqual(r.Item.Key!),
                r => r.Item
            );
        TopicRecord[] first = [.. isLater[false]];
        var ingest = await pipeline.StartIngestAsync(("Pipeline__Ingest__Operations", "true"));
        var processors = await pipeline.StartProcessorsAsync();
        // The backup has an event of the erased user, and one that only names another erased person as assignee.
        await pipeline.Topic.PublishAsync([.. Spread(erased).Take(1), Assignment, .. first[..1_000]]);
        await pipeline.WaitUntilStoredAsync();
        var backup = folder.BackUpAsync();
        foreach (var part in first[1_000..].Chunk(30))
        {
            await pipeline.Topic.PublishAsync(part);
            if (!backup.IsCompleted)
                await Task.WhenAny(backup, Task.Delay(TimeSpan.FromMilliseconds(100)));
        }
        var file = await backup;
        await pipeline.Topic.PublishAsync(LateRecords());
        await pipeline.WaitUntilStoredAsync();
        foreach (var user in (string[])[erased.Key, Late, Assignee])
            await EraseAsync(pipeline, ingest, user);
        Assert.Equal(0, (await pipeline.CommandAsync("Cli", ["backup", folder.Name, "--erasures"])).ExitCode);
        Assert.DoesNotContain(Late, await File.ReadAllTextAsync(folder.List), StringComparison.Ordinal);

        // Ingest keeps running throughout the restore.
        Task<string> StatisticsAsync(string user) =>
            PipelineUnderTest.Http.GetStringAsync(
                new Uri(ingest.Url, $"api/v1/events/stats/{Uri.EscapeDataString(user)}")
            );
        await processors.KillAsync();
        await folder.LoseDatabaseAsync();
        var restored = await folder.RestoreAsync(file);
        Assert.Equal(
            ("rev_1", 3, 0),
            ((string?)restored["revision"], (int)restored["erasures"]!, (int)restored["migrations"]!)
        );
        // No processor has started yet.
        Assert.Equal(
            0,
            await pipeline.Database.ValueAsync<long>(
                "SELECT count(*) FROM pipeline.events WHERE user_id = $1 OR position($2 IN value) > 0",
                erased.Key,
                Encoding.UTF8.GetBytes(Assignee)
            )
        );
        var passed = await pipeline.CountStoredOffsetsAsync();
        Assert.InRange(passed, 1, first.Length + 2);
        CurrentTest.Log($"the backup has {passed} of {first.Length} offsets");

        await pipeline.StartProcessorsAsync();
        await pipeline.WaitUntilStoredAsync();
        await ErasedAsync(pipeline);
        Assert.Contains("\"known\":false", await StatisticsAsync(erased.Key), StringComparison.Ordinal);
        // A client resends the erased user's events.
        await pipeline.Topic.PublishAsync([.. isLater[true], .. Spread(erased)]);
        await pipeline.WaitUntilStoredAsync();
        Assert.Equal(
            events.Where(e => e.UserId != erased.Key).Select(e => Guid.Parse(e.Id!)).Append(AssignmentId).Order(),
            (await pipeline.Database.RowsAsync("SELECT event_id FROM pipeline.events", r => r.GetGuid(0))).Order()
        );
        Assert.Equal(
            0,
            await pipeline.Database.ValueAsync<long>(
                "SELECT (SELECT count(*) FROM pipeline.activity WHERE user_id = ANY ($1)) + (SELECT count(*) FROM pipeline.members WHERE user_id = ANY ($1))",
                (object)new[] { erased.Key, Late }
            )
        );
        await pipeline.Conservation.AssertAlwaysZeroAsync();
    }

    /// <summary>
    /// Kafka is lost too. Events accepted after the backup are gone, and the operator accepts the recreated topic as
    /// usual.
    /// </summary>
    [Fact]
    public async Task A_restore_on_empty_servers_resumes_once_the_recreated_topic_is_accepted()
    {
        TestServers.NeedsRealKafka("deleting topics");
        await using var pipeline = await PipelineUnderTest.CreateAsync(Partitions);
        using var folder = new BackupFolder(pipeline);
        var events = RealEvents.Sample(2_000);
        await pipeline.Topic.PublishAsync(Spread(events.Take(1_000)));
        var processors = await pipeline.StartProcessorsAsync();
        await pipeline.WaitUntilStoredAsync();
        var file = await folder.BackUpAsync();

        await processors.AbortAsync();
        await folder.LoseDatabaseAsync();
        await pipeline.Topic.RecreateAsync();
        await folder.RestoreAsync(file);
        await pipeline.Topic.PublishAsync(Spread(events.Skip(1_000)));
        processors = await pipeline.StartProcessorsAsync();
        await processors.WaitForStoppedPartitionsAsync([.. Enumerable.Range(0, Partitions)], "was recreated");
        Assert.Equal(
            0,
            (await pipeline.CommandAsync("Cli", ["process", "--accept", "new_log", pipeline.Topic.Name])).ExitCode
        );
        await pipeline.WaitForStoredOffsetsAsync(events.Count);
        await new Expected(events, events.Count).AssertStoredAsync(pipeline);
    }

    [Fact]
    public async Task Restore_migrates_a_backup_from_an_earlier_release()
    {
        await using var pipeline = await PipelineUnderTest.CreateAsync(1, isEmpty: true);
        using var folder = new BackupFolder(pipeline);
        await FormatTests.RestoreAsync(pipeline.Database, Repository.Fixture("format-1/postgres.dump"));
        const string stored =
            "SELECT md5(string_agg(event_id::text || md5(value), '' ORDER BY event_id)) FROM rev_1.events";
        var before = await pipeline.Database.ValueAsync<string>(stored);
        var file = await folder.BackUpAsync();
        await folder.LoseDatabaseAsync();
        Assert.True((int)(await folder.RestoreAsync(file))["migrations"]! > 10);
        Assert.Equal(before, await pipeline.Database.ValueAsync<string>(stored));
        Assert.Contains(
            "up to date",
            (await pipeline.CommandAsync("Processors", ["--migrate"])).Output,
            StringComparison.Ordinal
        );
        await pipeline.Conservation.AssertAlwaysZeroAsync();
    }

    [Theory]
    [Release]
    [InlineData("format-4")]
    [InlineData("format-5")]
    [InlineData("format-6")]
    public async Task A_database_of_an_earlier_release_with_an_undo_is_listed_and_restored_in_place(string format)
    {
        await using var pipeline = await PipelineUnderTest.CreateAsync(1, isEmpty: true);
        using var folder = new BackupFolder(pipeline);
        await FormatTests.RestoreAsync(pipeline.Database, Repository.Fixture($"{format}/postgres.dump"));
        const string Count = "SELECT count(*) FROM control.undone_events";
        var undone = await pipeline.Database.ValueAsync<long>(Count);
        var file = await folder.BackUpAsync();

        var (exitCode, output) = await pipeline.CommandAsync("Cli", ["restore", file, "--replace"]);

        Assert.True(exitCode == 0, output);
        Assert.NotEqual(0, undone);
        Assert.Equal(undone, await pipeline.Database.ValueAsync<long>(Count));
    }

    static IEnumerable<TopicRecord> Spread(IEnumerable<RawEvent> events) =>
        events.Select((e, i) => new TopicRecord(e.Key, e.Bytes, i % Partitions));

    static IEnumerable<TopicRecord> LateRecords() =>
        Enumerable
            .Range(0, 20)
            .Select(i => new TopicRecord(
                Encoding.UTF8.GetBytes(Late),
                Encoding.UTF8.GetBytes(
                    $$$"""{"event_type":"error","timestamp":"2026-03-02T10:00:{{{i:00}}}Z","user_id":"{{{Late}}}","project_id":"p","data":{"type":"t","message":"m"}}"""
                )
            ));

    static async Task EraseAsync(PipelineUnderTest pipeline, HostProcess ingest, string user)
    {
        using var response = await PipelineUnderTest.Http.DeleteAsync(
            new Uri(ingest.Url, $"api/v1/events/events/{Uri.EscapeDataString(user)}")
        );
        Assert.Equal(202, (int)response.StatusCode);
        await ErasedAsync(pipeline);
    }

    static Task ErasedAsync(PipelineUnderTest pipeline) =>
        Until.DoneAsync(
            "every erasure has finished",
            () => pipeline.Database.ValueAsync<long>("SELECT count(*) FROM control.erasures WHERE finished_at IS NULL"),
            open => open == 0
        );
}
