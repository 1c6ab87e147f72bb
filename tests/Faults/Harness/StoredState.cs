using Npgsql;
using Pipeline.Support;
using Pipeline.Support.Oracle;

namespace Pipeline.Faults.Harness;

/// <summary>The final contents of PostgreSQL, and their comparison with the responses that the clients got.</summary>
sealed record StoredState(
    IReadOnlyList<(Guid Id, RawEvent Event)> Rows,
    IReadOnlyList<(Guid? Mark, string Reason)> DeadLetters,
    Outcomes Outcomes
)
{
    const string Sums =
        "sum(events)::bigint, sum(succeeded)::bigint, sum(durations)::bigint, sum(duration_us)::bigint, sum(duration_outliers)::bigint, min(first_at), max(last_at)";

    public static async Task<StoredState> ReadAsync(TestDatabase database)
    {
        // Times and tools come from the rows, because a skewed clock shifts the rows and the aggregates alike.
        var rows = await database.RowsAsync("SELECT event_id, value, occurred_at, tool FROM rev_1.unpacked_events", r =>
            (
                r.GetGuid(0),
                RawEvent.Read(r.GetFieldValue<byte[]>(1)) with
                {
                    Timestamp = r.GetDateTime(2),
                    Tool = r.IsDBNull(3) ? null : r.GetString(3),
                }
            )
        );
        var deadLetters = await database.RowsAsync("SELECT value, reason FROM rev_1.dead_letters", r =>
            (r.IsDBNull(0) ? null : Traffic.MarkOf(r.GetFieldValue<byte[]>(0)), r.GetString(1))
        );
        return new StoredState(rows, deadLetters, await database.OutcomesAsync());
    }

    /// <summary>Compares the stored events and dead letters with the ledger's sets.</summary>
    public void CheckSets(SentEventSets sent, Findings findings)
    {
        var marks = Rows.Select(r => Traffic.MarkOf(r.Event.Bytes)).OfType<Guid>().ToList();
        var stored = marks.ToHashSet();
        var dead = DeadLetters.Select(l => l.Mark).OfType<Guid>().ToHashSet();
        findings.ExpectEmpty(Missing(sent), "were accepted but are neither stored nor dead letters");
        findings.ExpectEmpty(
            [.. sent.Rejected.Where(e => stored.Contains(e) || dead.Contains(e))],
            "were rejected but are stored or dead letters"
        );
        findings.ExpectEmpty(
            [.. stored.Union(dead).Except(sent.Accepted).Except(sent.Unknown)],
            "exist but were never sent"
        );
        findings.ExpectEmpty([.. stored.Intersect(dead)], "are both stored and dead letters");
        findings.Expect(stored.Count == marks.Count, $"{marks.Count - stored.Count} events are stored more than once");
        findings.Expect(Rows.DistinctBy(r => r.Id).Count() == Rows.Count, "an event_id is stored twice");
    }

    public HashSet<Guid> Missing(SentEventSets sent) =>
        [
            .. sent
                .Accepted.Except(Rows.Select(r => Traffic.MarkOf(r.Event.Bytes)).OfType<Guid>())
                .Except(DeadLetters.Select(l => l.Mark).OfType<Guid>()),
        ];

    /// <summary>Compares the activity table with a simple recomputation from the event rows.</summary>
    public async Task CheckActivityAsync(TestDatabase database, Findings findings)
    {
        var expected = Activity.Of(Rows.Select(r => r.Event));
        var actual = (
            await database.RowsAsync(
                $"SELECT user_id, project_id, bucket, event_type, tool, annotation_type, {Sums} FROM rev_1.activity GROUP BY 1, 2, 3, 4, 5, 6",
                r =>
                    (
                        Key: new ActivityKey(
                            r.GetString(0),
                            r.GetString(1),
                            r.GetDateTime(2),
                            r.GetInt16(3),
                            r.GetString(4),
                            r.GetString(5)
                        ),
                        Sums: Read(r)
                    )
            )
        ).ToDictionary(r => r.Key, r => r.Sums);
        var different = expected
            .Keys.Union(actual.Keys)
            .Where(k => !Equals(expected.GetValueOrDefault(k), actual.GetValueOrDefault(k)))
            .ToList();
        findings.Expect(
            different.Count == 0,
            $"{different.Count} aggregates differ from their rows, such as {different.FirstOrDefault()}"
        );
    }

    static ActivitySums Read(NpgsqlDataReader r) =>
        new(
            r.GetInt64(6),
            r.GetInt64(7),
            r.GetInt64(8),
            r.GetInt64(9),
            r.GetInt64(10),
            r.GetDateTime(11),
            r.GetDateTime(12)
        );
}
