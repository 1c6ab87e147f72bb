using Pipeline.Faults.Requests;

namespace Pipeline.Faults.Harness;

/// <summary>
/// Diagnoses events that are in no table: whether the topic has them, and the outcomes of the offsets.
/// </summary>
static class LostEvents
{
    const int Shown = 5;

    public static async Task<string> TraceAsync(FaultRun run, HashSet<Guid> marks)
    {
        var ends = await run.EndOffsetsAsync();
        var positions = await Task.Run(() =>
            TopicRecords
                .Read(run.Brokers, run.Topic.Name, ends)
                .Where(r => r.Message.Value is { } value && Traffic.MarkOf(value) is { } mark && marks.Contains(mark))
                .Select(r => $"[{r.Partition.Value}] {r.Offset.Value}")
                .ToList()
        );
        var offsetRows = await run.Database.RowsAsync(
            "SELECT concat_ws(' ', partition, first_offset, next_offset, epoch, closed_at) FROM rev_1.offsets ORDER BY 1",
            r => r.GetString(0)
        );
        var outcomes = await run.Database.RowsAsync(
            "SELECT concat_ws(' ', partition, outcome, n) FROM rev_1.outcomes WHERE outcome NOT IN ('stored', 'duplicate') ORDER BY 1",
            r => r.GetString(0)
        );
        return $"the topic has {positions.Count} records of the {marks.Count} lost events: {string.Join(", ", positions.Take(Shown))}; "
            + $"ends: {string.Join(", ", ends.OrderBy(e => e.Key).Select(e => $"[{e.Key}] {e.Value}"))}; "
            + $"stored up to: {string.Join(", ", offsetRows)}; outcomes: {string.Join(", ", outcomes)}";
    }
}
