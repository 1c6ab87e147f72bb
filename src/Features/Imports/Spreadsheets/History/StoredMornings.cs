using Pipeline.Features.Imports.Spreadsheets.Rows;

namespace Pipeline.Features.Imports.Spreadsheets.History;

/// <summary>
/// Finds the time taken by stored rows that have only a date but no reservation, such as those that a restore lost.
/// Those rows were placed one after another from the morning on. So their time is the unbroken run of active 10-second
/// slots that contains the start of the morning.
/// </summary>
static class StoredMornings
{
    const int SlotSeconds = 10;

    const string SelectSlots = """
        SELECT d.number::int - 1, a.bucket, bit_or(a.slots)::text
        FROM unnest($3::text[], $4::timestamptz[]) WITH ORDINALITY AS d (user_id, morning, number)
        JOIN pipeline.members m ON m.tenant = $1 AND m.user_id = d.user_id
        CROSS JOIN LATERAL (
            SELECT bucket, slots FROM pipeline.activity
            WHERE tenant = $1 AND user_id = m.user_id AND project_id = m.project_id AND tool = ANY ($2)
                AND bucket BETWEEN d.morning - interval '8 hours' AND d.morning + interval '17 hours'
                AND slots IS NOT NULL
            OFFSET 0
        ) a
        GROUP BY 1, 2
        """;

    /// <param name="users">Each day with each id under which its user may be stored.</param>
    public static async Task AddAsync(
        NpgsqlConnection connection,
        string tenant,
        string[] tools,
        List<(UserDay Day, string Id)> users,
        Dictionary<UserDay, StoredDay> stored,
        CancellationToken cancellationToken
    )
    {
        var buckets = await connection
            .Command(
                SelectSlots,
                tenant,
                tools,
                users.Select(u => u.Id).ToArray(),
                users.Select(u => u.Day.Morning.UtcDateTime).ToArray()
            )
            .ToListAsync<(int Index, DateTime Bucket, string Slots)>(cancellationToken);
        foreach (var day in buckets.GroupBy(b => users[b.Index].Day))
        {
            HashSet<long> slots = [];
            foreach (var (_, bucket, bits) in day)
                for (var (i, first) = (0, SlotOf(bucket) - SlotBits.SlotsBefore); i < bits.Length; i++)
                    if (bits[i] == '1')
                        slots.Add(first + i);
            // The earlier import may have been sent without time_zone.
            var utcMorning = new WallTime(day.Key.Date, WorkTimeline.DayStart, TimeSpan.Zero).In(TimeZoneInfo.Utc);
            foreach (var morning in new[] { day.Key.Morning, utcMorning }.Select(SlotOf).Where(slots.Contains).Take(1))
            {
                var (first, last) = (morning, morning);
                while (slots.Contains(first - 1))
                    first--;
                while (slots.Contains(last + 1))
                    last++;
                // Don't include the length of the last slot, because work that ends at 11:00:00 also marks the slot
                // that starts then.
                stored[day.Key].Take(TimeOf(first), TimeOf(last));
            }
        }
    }

    static long SlotOf(DateTimeOffset time) => time.ToUnixTimeSeconds() / SlotSeconds;

    static DateTimeOffset TimeOf(long slot) => DateTimeOffset.FromUnixTimeSeconds(slot * SlotSeconds);
}
