using System.Text;
using Pipeline.Support;

namespace Pipeline.Pipeline.Tests.Restores;

static class NumberedEvents
{
    /// <summary>Lists how many events each user has, and how many of them are distinct.</summary>
    public const string CountsSql = """
        SELECT coalesce(string_agg(line, ', ' ORDER BY line), '') FROM (
            SELECT concat(user_id, ' ', count(*), '/', count(DISTINCT value)) AS line FROM pipeline.events GROUP BY user_id) AS users
        """;

    /// <summary>Events without an id, so that the ledger can't hide one that is read twice under another offset id.</summary>
    public static IEnumerable<TopicRecord> Of(string user, int count, int partition = 0) =>
        Enumerable
            .Range(0, count)
            .Select(i => new TopicRecord(
                Encoding.UTF8.GetBytes(user),
                Encoding.UTF8.GetBytes(
                    $$$"""{"event_type":"annotation","timestamp":"2024-05-01T0{{{partition}}}:{{{i:00}}}:00Z","user_id":"{{{user}}}","project_id":"p","data":{"type":"create","annotationType":"box","duration":5,"success":true}}"""
                ),
                partition
            ));
}
