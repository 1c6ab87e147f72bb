namespace Pipeline.Metrics;

/// <summary>The start time of an event that names an annotation task.</summary>
readonly record struct TaskMark(long StartUs, string TaskId);

/// <summary>A range of slots, both ends included, and its task, if it has one.</summary>
readonly record struct TaskSlotRange(long First, long Last, string? TaskId);

/// <summary>
/// Assigns a user's active time to annotation tasks. A slot belongs to the task of the last event with a task that
/// started before the slot ended, provided that active time was unbroken since then.
/// </summary>
static class TaskTimeline
{
    /// <summary>How long an event's task stays the current one if no other event names a task.</summary>
    public static readonly TimeSpan Lookback = TimeSpan.FromHours(8);

    const long SlotUs = ActiveTime.SlotSeconds * 1_000_000L;

    /// <param name="runs">Unbroken ranges of active slots, in order.</param>
    /// <param name="marks">In any order.</param>
    /// <returns>All slots of the runs, in order.</returns>
    public static IEnumerable<TaskSlotRange> Of(IEnumerable<(long First, long Last)> runs, IEnumerable<TaskMark> marks)
    {
        var inOrder = marks.ToList();
        // On a tie, the greater id in byte order wins. Any rule that is independent of arrival order would do.
        inOrder.Sort(
            (a, b) =>
                a.StartUs != b.StartUs
                    ? a.StartUs.CompareTo(b.StartUs)
                    : Encoding.UTF8.GetBytes(a.TaskId).AsSpan().SequenceCompareTo(Encoding.UTF8.GetBytes(b.TaskId))
        );
        // A spreadsheet row's status is dated a few microseconds after the row's end. It must not take the time of the
        // task that starts at that end.
        inOrder = [.. inOrder.Where((_, i) => !EndsEarlierTask(inOrder, i))];
        var next = 0;
        foreach (var (first, last) in runs)
        {
            TaskMark? current = null;
            var start = first;
            for (var slot = first; slot <= last; slot++)
            {
                var before = Of(current, slot - 1);
                while (next < inOrder.Count && inOrder[next].StartUs < (slot + 1) * SlotUs)
                {
                    if (inOrder[next].StartUs >= first * SlotUs)
                        current = inOrder[next];
                    next++;
                }
                if (slot == first || Of(current, slot) == before)
                    continue;
                yield return new TaskSlotRange(start, slot - 1, before);
                start = slot;
            }
            yield return new TaskSlotRange(start, last, Of(current, last));
        }
    }

    /// <summary>Whether a mark returns to the previous task just after another task has started.</summary>
    static bool EndsEarlierTask(List<TaskMark> marks, int index)
    {
        const int StatusDelayUsMax = 10;
        var (mark, first) = (marks[index], index);
        while (
            first > 0 && index - first < StatusDelayUsMax && mark.StartUs - marks[first - 1].StartUs < StatusDelayUsMax
        )
            first--;
        return first > 0
            && marks[first - 1].TaskId == mark.TaskId
            && marks[first].TaskId != mark.TaskId
            && marks[first].StartUs < mark.StartUs;
    }

    static string? Of(TaskMark? mark, long slot) =>
        mark is { } known && known.StartUs > ((slot + 1) * SlotUs) - (long)Lookback.TotalMicroseconds
            ? known.TaskId
            : null;
}
