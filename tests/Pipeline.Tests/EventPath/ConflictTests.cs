using System.Text;
using Pipeline.Support;
using Pipeline.Support.Oracle;

namespace Pipeline.Pipeline.Tests.EventPath;

/// <summary>
/// An event with a known id and different content is a conflict. The first committed event is kept, and the other is
/// dead-lettered with its bytes.
/// </summary>
[Slow]
public sealed class ConflictTests
{
    const int Partitions = 4;

    static RawEvent Event(int id, int content) =>
        RawEvent.Read(
            $$$"""{"event_id":"00000000-0000-8000-8000-{{{id:x12}}}","event_type":"annotation","timestamp":"2024-05-01T00:00:00Z","user_id":"u{{{id % 7}}}","project_id":"p","data":{"type":"create","annotationType":"box","duration":{{{content}}},"success":true}}"""
        );

    [Fact]
    public async Task The_lowest_offset_wins_within_a_batch_and_the_stored_event_wins_afterwards()
    {
        await using var pipeline = await PipelineUnderTest.CreateAsync(1);
        var random = CurrentTest.NewRandom();
        await pipeline.Topic.PublishAsync([
            Record(1, 10),
            Record(1, 11),
            new(null, EquivalentJson.Of(Event(1, 10).Bytes, random), 0),
            Record(2, 20),
        ]);
        await pipeline.StartProcessorsAsync();
        await pipeline.WaitUntilStoredAsync();
        await pipeline.Topic.PublishAsync([Record(2, 21), Record(2, 20), Record(1, 11)]);
        await new Expected([Event(1, 10), Event(2, 20)], 7) { DeadLetters = 3 }.AssertStoredAsync(pipeline);
        var deadLetters = await pipeline.Database.RowsAsync(
            "SELECT \"offset\", reason, value FROM pipeline.dead_letters ORDER BY 1",
            r => (r.GetInt64(0), r.GetString(1), Encoding.UTF8.GetString(r.GetFieldValue<byte[]>(2)))
        );
        Assert.Equal(
            [
                (1L, "conflicting_duplicate", Text(1, 11)),
                (4L, "conflicting_duplicate", Text(2, 21)),
                (6L, "conflicting_duplicate", Text(1, 11)),
            ],
            deadLetters
        );
    }

    [Fact]
    public async Task Across_random_partitions_and_batches_one_version_is_stored_and_conflicts_are_dead_lettered()
    {
        const int ids = 400;
        var random = CurrentTest.NewRandom();
        await using var pipeline = await PipelineUnderTest.CreateAsync(Partitions);
        List<(int Id, int Content, TopicRecord Record)> sent = [];
        for (var id = 1; id <= ids; id++)
            foreach (var content in (int[])[1, 1, 2, 2, 3])
            {
                var e = Event(id, content);
                sent.Add(
                    (
                        id,
                        content,
                        new TopicRecord(
                            e.Key,
                            random.Next(2) == 0 ? EquivalentJson.Of(e.Bytes, random) : e.Bytes,
                            random.Next(Partitions)
                        )
                    )
                );
            }
        var shuffled = sent.ToArray();
        random.Shuffle(shuffled);
        await pipeline.Topic.PublishAsync(shuffled.Select(s => s.Record));
        await pipeline.StartProcessorsAsync(("Pipeline__Processors__BatchEventsMax", "50"));
        await pipeline.WaitUntilStoredAsync();

        var stored = (
            await pipeline.Database.RowsAsync("SELECT value FROM rev_1.unpacked_events", r =>
                RawEvent.Read(r.GetFieldValue<byte[]>(0))
            )
        ).ToDictionary(e => e.Id!, e => (int)e.DurationMs!.Value);
        Assert.Equal(ids, stored.Count);
        var conflicts = sent.Where(s => stored[Event(s.Id, 0).Id!] != s.Content)
            .Select(s => Convert.ToHexString(s.Record.Value!))
            .Order(StringComparer.Ordinal)
            .ToList();
        var deadLetters = await pipeline.Database.RowsAsync(
            "SELECT value FROM pipeline.dead_letters WHERE reason = 'conflicting_duplicate'",
            r => Convert.ToHexString(r.GetFieldValue<byte[]>(0))
        );
        Assert.Equal(conflicts, deadLetters.Order(StringComparer.Ordinal));
        var kept = Enumerable.Range(1, ids).Select(id => Event(id, stored[Event(id, 0).Id!])).ToList();
        await new Expected(kept, sent.Count) { DeadLetters = conflicts.Count }.AssertStoredAsync(pipeline);
    }

    static TopicRecord Record(int id, int content) => new(null, Event(id, content).Bytes, 0);

    static string Text(int id, int content) => Encoding.UTF8.GetString(Event(id, content).Bytes);
}
