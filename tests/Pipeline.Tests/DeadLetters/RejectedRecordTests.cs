using System.Text;
using Pipeline.Pipeline.Tests.EventPath;
using Pipeline.Support;
using Pipeline.Support.Oracle;

namespace Pipeline.Pipeline.Tests.DeadLetters;

/// <summary>
/// Records that PostgreSQL itself rejects as invalid data. The test uses a trigger, because PostgreSQL accepts every
/// event that passes validation.
/// </summary>
[Slow]
public sealed class RejectedRecordTests
{
    const int Events = 300;

    [Fact]
    public async Task A_batch_that_PostgreSQL_rejects_is_bisected_until_only_the_bad_records_are_dead_lettered()
    {
        await using var pipeline = await PipelineUnderTest.CreateAsync(1);
        var command = await pipeline.CommandAsync("Processors", ["--migrate"]);
        Assert.Equal(0, command.ExitCode);
        await pipeline.Database.RowsAsync(
            """
            CREATE FUNCTION rev_1.refuse() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN RAISE EXCEPTION 'not this one' USING ERRCODE = '22000'; END $$;
            CREATE TRIGGER refuse BEFORE INSERT ON rev_1.events FOR EACH ROW WHEN (NEW.user_id = 'refused') EXECUTE FUNCTION rev_1.refuse()
            """,
            r => r.FieldCount
        );
        int[] rejected = [0, 137, 138, Events - 1];
        var all = Enumerable
            .Range(0, Events)
            .Select(i => Event(i, rejected.Contains(i) ? "refused" : $"u{i % 7}"))
            .ToList();
        await pipeline.Topic.PublishAsync(all.Select(e => new TopicRecord(e.Key, e.Bytes, 0)));
        await pipeline.StartProcessorsAsync();

        await pipeline.WaitUntilStoredAsync();
        await new Expected([.. all.Where((_, i) => !rejected.Contains(i))], Events)
        {
            DeadLetters = rejected.Length,
        }.AssertStoredAsync(pipeline);
        var deadLetters = await pipeline.Database.RowsAsync(
            "SELECT \"offset\", reason || ': ' || message, value FROM pipeline.dead_letters ORDER BY 1",
            r => (r.GetInt64(0), r.GetString(1), Encoding.UTF8.GetString(r.GetFieldValue<byte[]>(2)))
        );
        Assert.Equal(
            rejected.Select(i => ((long)i, "store_refused: not this one", Encoding.UTF8.GetString(all[i].Bytes))),
            deadLetters
        );
    }

    static RawEvent Event(int i, string user) =>
        RawEvent.Read(
            $$$"""{"event_id":"00000000-0000-8000-8000-{{{i + 1:x12}}}","event_type":"annotation","timestamp":"2024-05-01T00:00:00Z","user_id":"{{{user}}}","project_id":"p","data":{"type":"create","annotationType":"box","duration":10,"success":true}}"""
        );
}
