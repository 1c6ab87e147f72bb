using Pipeline.Contracts.Events;
using Pipeline.Features.Statistics.Quality;
using Pipeline.Sinks.Postgres.Events;
using Pipeline.Sinks.Queries;
using Pipeline.Support;
using static Pipeline.Helpers.Samples.Rows;

namespace Pipeline.Sinks.Tests.Postgres.Events;

public sealed class ParserNoteStatementsTests
{
    static readonly CancellationToken Cancellation = TestContext.Current.CancellationToken;

    [Fact]
    public async Task Parser_notes_are_counted_once_per_event_and_at_most_50_unknown_words_are_kept_per_day()
    {
        await using var store = await Store.MigratedAsync();
        var writer = await store.AcquireWriterAsync();
        for (var batch = 0; batch < 3; batch++)
            await writer.WriteAsync(
                Batch(
                    batch * 30,
                    (batch + 1) * 30,
                    Enumerable.Range(batch * 30, 30).Select(i => RowWithNote(i, $"word {i}"))
                ),
                Cancellation
            );
        // A known word is still counted, but a duplicate event isn't. Another project has its own word limit.
        await writer.WriteAsync(
            Batch(
                90,
                93,
                RowWithNote(90, "word 0"),
                RowWithNote(91, "word 0", id: Id(0)),
                RowWithNote(92, "word 99", project: "q")
            ),
            Cancellation
        );
        Assert.Equal(
            [("p", 50L, 51L), ("q", 1L, 1L)],
            await store.Database.RowsAsync(
                "SELECT project_id, count(*), sum(events)::bigint FROM pipeline.unknown_words GROUP BY 1 ORDER BY 1",
                r => (r.GetString(0), r.GetInt64(1), r.GetInt64(2))
            )
        );
        Assert.Equal(
            [("p", 91L), ("q", 1L)],
            await store.Database.RowsAsync(
                "SELECT project_id, sum(events)::bigint FROM pipeline.readings WHERE code = 'unknown_word' GROUP BY 1 ORDER BY 1",
                r => (r.GetString(0), r.GetInt64(1))
            )
        );
        // Each partition keeps up to 50 words, but a query across partitions still returns only 50.
        await store.Database.RowsAsync(
            "INSERT INTO rev_1.unknown_words SELECT day, 9, log_id + 1, tenant, project_id, field, word || '!' FROM rev_1.unknown_words",
            _ => 0
        );
        var words = await new QualityReader(store.Pool).ReadWordsAsync(
            new MetricsQuery("default", null, "p"),
            Cancellation
        );
        Assert.Equal((50, 450), (words.Count, words.Sum(w => w.Events)));
        await store.AssertConservedAsync();
    }

    static EventRow RowWithNote(int offset, string word, Guid? id = null, string project = "p")
    {
        var row = Row(offset, id, project: project);
        row.Notes = [new ReadingNote(NoteCodes.UnknownWord, "data.type", word, word)];
        return row;
    }
}
