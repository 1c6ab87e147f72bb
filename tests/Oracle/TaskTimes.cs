namespace Pipeline.Oracle;

/// <summary>
/// Assigns each active slot of a user in a project to a task. The task is that of the latest event with a task that
/// began before the slot ended, provided that it began less than eight hours earlier and all slots since are active.
/// </summary>
sealed class TaskTimes
{
    const long SlotUs = 10 * Oracle.Times.SecondUs,
        ReachUs = 8 * 3600 * Oracle.Times.SecondUs;
    const int GapS = 100;

    readonly Dictionary<ReviewHistory, (long Annotating, long Reviewing)> _times = [];

    public TaskTimes(
        IEnumerable<OracleEvent> events,
        IReadOnlyDictionary<(string Project, string? Task), List<ReviewHistory>> reviews
    )
    {
        foreach (var person in events.Where(e => e.IsWork).GroupBy(e => (e.User, e.Project)))
        {
            var slots = UserTimes.Filled(UserTimes.Occupied(person), GapS);
            var marks = person
                .Where(e => e.Task is not null)
                .Select(e => (Begun: e.At - e.OccupiedUs, Task: e.Task!))
                .GroupBy(m => (m.Task, m.Begun / SlotUs), (_, ofSlot) => ofSlot.MaxBy(m => m.Begun))
                .OrderBy(m => m.Begun)
                .ThenBy(m => Convert.ToHexString(System.Text.Encoding.UTF8.GetBytes(m.Task)), StringComparer.Ordinal)
                .ToList();
            marks = [.. marks.Where((_, i) => !ClosesPreviousTask(marks[Math.Max(0, i - 10)..(i + 1)]))];
            var (at, runStart) = (-1, 0L);
            foreach (var (i, slot) in slots.Index())
            {
                var end = (slot + 1) * SlotUs;
                while (at + 1 < marks.Count && marks[at + 1].Begun < end)
                    at++;
                if (i == 0 || slots[i - 1] != slot - 1)
                    runStart = slot;
                if (at < 0 || marks[at].Begun <= end - ReachUs || marks[at].Begun / SlotUs < runStart)
                    continue;
                if (reviews.GetValueOrDefault((person.Key.Project, marks[at].Task)) is not [.., var last] generations)
                    continue;
                var key = generations.Find(g => g.StateAt((slot * SlotUs) + 1) != "deleted") ?? last;
                var (annotating, reviewing) = _times.GetValueOrDefault(key);
                _times[key] = key.IsReviewing(person.Key.User, end)
                    ? (annotating, reviewing + 10)
                    : (annotating + 10, reviewing);
            }
        }
    }

    /// <summary>Whether the last mark returns to the task that another one replaced under 10 microseconds ago.</summary>
    static bool ClosesPreviousTask(List<(long Begun, string Task)> marks)
    {
        var (now, task) = marks[^1];
        var (old, recent) = (marks.FindLast(m => m.Begun <= now - 10), marks.Find(m => m.Begun > now - 10));
        return old.Task == task && recent.Task != task && recent.Begun < now;
    }

    public (long Annotating, long Reviewing) Of(ReviewHistory task) => _times.GetValueOrDefault(task);
}
