using System.Text;

namespace Pipeline.Cli.Demo.Simulation;

/// <summary>
/// Tracks a user's workday: the simulated clock, breaks, sessions, and the fields that the current events share. Events
/// that are written after the day ends are dropped, so callers don't have to check before each one.
/// </summary>
sealed class Workday(SimulationOptions options, DayBuffer buffer)
{
    /// <summary>The mean duration of an event before it is scaled down for a high event rate.</summary>
    const double UsualDurationMs = 4000;

    /// <summary>The minimum length of a break that ends the session.</summary>
    const long SessionBreakMs = 30 * 60_000;

    /// <summary>Below this many events an hour, heartbeats would crowd out the work itself.</summary>
    const double MinRateForHeartbeats = 25;

    static readonly byte[][] TypeNames =
    [
        .. Enum.GetValues<EventType>().Select(t => t == EventType.None ? [] : Encoding.ASCII.GetBytes(t.Name())),
    ];

    readonly List<WorkPeriod> _periods = [];
    byte[] _context = [];
    SimulatedTask? _task;
    Project _project = null!;
    int _periodIndex,
        _eventStart,
        _written;
    long _now,
        _workedMs,
        _reportedUntil,
        _eventAtMs;
    EventType _type;
    double _meanGapMs,
        _durationScale;

    /// <summary>A mutable struct, so this field must not be <c>readonly</c>.</summary>
    public SeededRandom Rng;

    public Annotator User { get; private set; } = null!;

    public bool IsOver { get; private set; }

    /// <summary>The elapsed fraction of the simulation, from 0 to 1. It drives trends that affect all users.</summary>
    public double Progress { get; private set; }

    /// <summary>Whether the simulated servers are slow and unreliable today.</summary>
    public bool HasIncident { get; private set; }

    public long NowMs => _now;

    /// <summary>The factor for this user's durations. A newcomer takes up to twice as long as an expert.</summary>
    public double Slowness => 1.9 - User.Proficiency;

    /// <summary>About how many tasks a user finishes in a week at this rate.</summary>
    public int TasksPerWeek => (int)Math.Clamp(options.Rate / 2, 1, 1000);

    /// <summary>
    /// One minute, as in the tracker. At low event rates it is longer, so that about 10% of events are heartbeats.
    /// </summary>
    double HeartbeatIntervalMs => Math.Clamp(10 * _meanGapMs, 60_000, 15 * 60_000);

    public static bool HasSlowServers(int seed, int day) =>
        SeededRandom.Create(seed, RandomStream.Incident, day).NextBool(0.06);

    /// <returns>False if the user doesn't work on this day.</returns>
    public bool TryStart(Annotator user, int day)
    {
        Schedule.Fill(_periods, options, user.Number, user.Habits, day);
        if (_periods.Count == 0)
            return false;
        Rng = SeededRandom.Create(options.Seed, RandomStream.Work, user.Number, day);
        buffer.BeginUser(user, day);
        (User, IsOver, _periodIndex, _written, _workedMs) = (user, false, 0, 0, 0);
        Progress = Math.Clamp(day / (double)options.Days, 0, 1);
        HasIncident = HasSlowServers(options.Seed, day);
        // Proficient users produce slightly more events per hour. The average matches the configured rate.
        _meanGapMs = 3_600_000 / (options.Rate * (1 + (0.3 * (user.Proficiency - 0.62))));
        _durationScale = Math.Min(1, 0.5 * _meanGapMs / UsualDurationMs);
        _now = _eventAtMs = _reportedUntil = _periods[0].StartMs;
        user.SessionCount++;
        user.DaysWorked++;
        SwitchTo(user.CurrentTask, user.CurrentTask?.Project ?? user.Projects[0]);
        return true;
    }

    /// <summary>Sets the project and the task, if any, for the following events.</summary>
    public void SwitchTo(SimulatedTask? task, Project project)
    {
        WriteHeartbeat();
        (_task, _project) = (task, project);
        var tool = task?.Tool ?? project.Tools[0];
        var taskField = task is null ? "" : $"\"task_id\":\"sim-task-{task.Owner.Number + 1}-{task.Number}\",";
        _context = Encoding.ASCII.GetBytes(
            $"\",\"user_id\":\"{Encoding.ASCII.GetString(User.Id)}\",\"project_id\":\"{Encoding.ASCII.GetString(project.Name)}\",{taskField}"
                + $"\"session_id\":\"sim-session-{User.Number + 1}-{User.SessionCount}\",\"tool\":\"{tool.Text}\",\"data\":{{"
        );
    }

    /// <summary>Returns a random duration, scaled down at high event rates so that events don't overlap.</summary>
    public double NextDuration(double medianMs, double sigma = 0.5) =>
        Math.Round(_durationScale * Rng.LogNormal(medianMs, sigma), 1);

    /// <summary>Advances the clock and starts writing an event. Call <see cref="End"/> to finish it.</summary>
    public EventJsonWriter Begin(EventType type, double durationMs)
    {
        AdvanceClock(durationMs);
        return Write(type);
    }

    /// <summary>Starts writing an automatic event, which takes none of the user's time.</summary>
    public EventJsonWriter BeginNow(EventType type)
    {
        _now++;
        return Write(type);
    }

    EventJsonWriter Write(EventType type)
    {
        (_type, _eventStart) = (type, buffer.Writer.Length);
        _eventAtMs = Math.Max(_now, _eventAtMs + 1);
        return buffer.Writer.Begin((Rng.Next(), Rng.Next()), TypeNames[(int)type], _eventAtMs + User.SkewMs, _context);
    }

    public void End(EventJsonWriter writer, ReadOnlySpan<byte> metadata = default)
    {
        writer.End(_eventAtMs, metadata);
        if (IsOver || _eventAtMs >= options.UntilMs)
        {
            buffer.Writer.Truncate(_eventStart);
            return;
        }
        buffer.Add(_eventStart, _type, _eventAtMs);
        _written++;
    }

    /// <summary>
    /// Advances the clock by the action's duration plus a random think time. The mean think time is adjusted so that
    /// the number of events per hour stays close to the configured rate.
    /// </summary>
    void AdvanceClock(double durationMs)
    {
        if (_now - _reportedUntil >= HeartbeatIntervalMs)
            WriteHeartbeat();
        var due = (_written + 1) * _meanGapMs;
        var thinkMs = Rng.Exponential(Math.Clamp(due - _workedMs - durationMs, 0.2 * _meanGapMs, 2 * _meanGapMs));
        var step = (long)(thinkMs + durationMs) + 1;
        _now += step;
        _workedMs += step;
        while (!IsOver && _now >= _periods[_periodIndex].EndMs)
            // Postpone an action that would overlap the break.
            TakeBreak(Math.Max(_now - _periods[_periodIndex].EndMs, (long)durationMs + 1));
    }

    /// <summary>Reports the work since the last heartbeat or break, so that long gaps don't count as idle.</summary>
    void WriteHeartbeat()
    {
        var durationMs = Math.Min(_now - _reportedUntil, SessionBreakMs);
        if (durationMs < 1000 || options.Rate < MinRateForHeartbeats)
            return;
        End(BeginNow(EventType.UserInteraction).Text("action"u8, "heartbeat"u8).Number("duration"u8, durationMs));
        _reportedUntil = _now;
    }

    /// <summary>Takes a break, or ends the day after the last work period.</summary>
    /// <param name="remainingMs">The time that the interrupted action takes after the break.</param>
    void TakeBreak(long remainingMs)
    {
        var end = _periods[_periodIndex].EndMs;
        _now = end - 3;
        WriteHeartbeat();
        // Below 30 events per hour, only some breaks produce pause and resume events.
        var reportsPause = _task is { IsRunning: true } && Rng.NextBool(3_600_000 / _meanGapMs / 30);
        if (reportsPause)
            WriteStatus("pause"u8, end - 1, isPaused: true);
        if (++_periodIndex == _periods.Count)
        {
            IsOver = true;
            return;
        }
        _now = _reportedUntil = _periods[_periodIndex].StartMs;
        if (_now - end >= SessionBreakMs)
        {
            User.SessionCount++;
            SwitchTo(_task, _project);
        }
        if (reportsPause)
            WriteStatus("resume"u8, _now, isPaused: false);
        _now += remainingMs;
    }

    void WriteStatus(ReadOnlySpan<byte> type, long atMs, bool isPaused)
    {
        _now = atMs;
        (_task!.IsPaused, _task.IsRunning) = (isPaused, !isPaused);
        End(
            Write(EventType.TaskStatus)
                .Text("type"u8, type)
                .Text("taskId"u8, "sim-task-"u8, _task.Owner.Number + 1, _task.Number)
        );
    }
}
