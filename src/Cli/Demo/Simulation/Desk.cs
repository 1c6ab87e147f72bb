using System.Text;
using Pipeline.Contracts.Events;

namespace Pipeline.Cli.Demo.Simulation;

/// <summary>
/// Tracks a user's workday: the simulated clock, breaks, sessions, and the fields that the current events share. Events
/// that are written after the day ends are dropped, so callers don't have to check before each one.
/// </summary>
sealed class Desk(SimulationOptions options, DayLog log)
{
    /// <summary>The mean duration of an event before it is scaled down for a high event rate.</summary>
    const double UsualDurationMs = 4000;

    /// <summary>A longer break ends the session.</summary>
    const long SessionBreakMs = 30 * 60_000;

    /// <summary>Below this many events an hour, heartbeats would crowd out the work itself.</summary>
    const double HeartbeatRateMin = 25;

    static readonly byte[][] TypeNames =
    [
        .. Enum.GetValues<EventType>().Select(t => t == EventType.None ? [] : Encoding.ASCII.GetBytes(t.Name())),
    ];

    readonly List<Stretch> _stretches = [];
    byte[] _context = [];
    WorkItem? _task;
    Project _project = null!;
    int _stretch,
        _start,
        _written;
    long _now,
        _workedMs,
        _reportedUntil,
        _at;
    EventType _type;
    double _gapMs,
        _hurry;

    /// <summary>A mutable struct, so this field must not be <c>readonly</c>.</summary>
    public Chance Chance;

    public Annotator User { get; private set; } = null!;

    public bool IsOver { get; private set; }

    /// <summary>The elapsed fraction of the simulation, from 0 to 1. It drives trends that affect all users.</summary>
    public double Progress { get; private set; }

    /// <summary>Whether the simulated servers are slow and unreliable today.</summary>
    public bool IsBadDay { get; private set; }

    public long NowMs => _now;

    /// <summary>The factor for this user's durations. A newcomer takes up to twice as long as an expert.</summary>
    public double Slowness => 1.9 - User.Proficiency;

    /// <summary>About how many tasks a user finishes in a week at this rate.</summary>
    public int TasksPerWeek => (int)Math.Clamp(options.Rate / 2, 1, 1000);

    /// <summary>One minute as in the tracker, or longer so that about one event in ten is a heartbeat.</summary>
    double HeartbeatIntervalMs => Math.Clamp(10 * _gapMs, 60_000, 15 * 60_000);

    public static bool HasSlowServers(int seed, int day) => Chance.Of(seed, Purpose.Incident, day).Is(0.06);

    /// <returns>False if the user doesn't work on this day.</returns>
    public bool Open(Annotator user, int day)
    {
        Schedule.Fill(_stretches, options, user.Number, user.Habits, day);
        if (_stretches.Count == 0)
            return false;
        Chance = Chance.Of(options.Seed, Purpose.Work, user.Number, day);
        log.Begin(user, day);
        (User, IsOver, _stretch, _written, _workedMs) = (user, false, 0, 0, 0);
        Progress = Math.Clamp(day / (double)options.Days, 0, 1);
        IsBadDay = HasSlowServers(options.Seed, day);
        // Proficient users produce slightly more events per hour. The average matches the configured rate.
        _gapMs = 3_600_000 / (options.Rate * (1 + (0.3 * (user.Proficiency - 0.62))));
        _hurry = Math.Min(1, 0.5 * _gapMs / UsualDurationMs);
        _now = _at = _reportedUntil = _stretches[0].StartMs;
        user.Sessions++;
        user.DaysWorked++;
        TurnTo(user.Open, user.Open?.Project ?? user.Projects[0]);
        return true;
    }

    /// <summary>Sets the project and the task, if any, for the following events.</summary>
    public void TurnTo(WorkItem? task, Project project)
    {
        Heartbeat();
        (_task, _project) = (task, project);
        var tool = task?.Workbench ?? project.Workbenches[0];
        var taskField = task is null ? "" : $"\"task_id\":\"sim-task-{task.Owner.Number + 1}-{task.Number}\",";
        _context = Encoding.ASCII.GetBytes(
            $"\",\"user_id\":\"{Encoding.ASCII.GetString(User.Id)}\",\"project_id\":\"{Encoding.ASCII.GetString(project.Name)}\",{taskField}"
                + $"\"session_id\":\"sim-session-{User.Number + 1}-{User.Sessions}\",\"tool\":\"{tool.Text}\",\"data\":{{"
        );
    }

    /// <summary>Returns a random duration, scaled down at high event rates so that events don't overlap.</summary>
    public double Duration(double medianMs, double sigma = 0.5) =>
        Math.Round(_hurry * Chance.LogNormal(medianMs, sigma), 1);

    /// <summary>Advances the clock and starts writing an event. Call <see cref="End"/> to finish it.</summary>
    public EventText Begin(EventType type, double durationMs)
    {
        Pass(durationMs);
        return Write(type);
    }

    /// <summary>Starts writing an automatic event, which takes none of the user's time.</summary>
    public EventText BeginNow(EventType type)
    {
        _now++;
        return Write(type);
    }

    EventText Write(EventType type)
    {
        (_type, _start) = (type, log.Text.Length);
        _at = Math.Max(_now, _at + 1);
        return log.Text.Begin((Chance.Next(), Chance.Next()), TypeNames[(int)type], _at + User.SkewMs, _context);
    }

    public void End(EventText text, ReadOnlySpan<byte> metadata = default)
    {
        text.End(_at, metadata);
        if (IsOver || _at >= options.UntilMs)
        {
            log.Text.Cut(_start);
            return;
        }
        log.Add(_start, _type, _at);
        _written++;
    }

    /// <summary>
    /// Advances the clock by the action's duration plus a random think time. The mean think time is adjusted so that
    /// the number of events per hour stays close to the configured rate.
    /// </summary>
    void Pass(double durationMs)
    {
        if (_now - _reportedUntil >= HeartbeatIntervalMs)
            Heartbeat();
        var due = (_written + 1) * _gapMs;
        var think = Chance.Exponential(Math.Clamp(due - _workedMs - durationMs, 0.2 * _gapMs, 2 * _gapMs));
        var step = (long)(think + durationMs) + 1;
        _now += step;
        _workedMs += step;
        while (!IsOver && _now >= _stretches[_stretch].EndMs)
            // An action that would overlap the break is moved to after it.
            Rest(Math.Max(_now - _stretches[_stretch].EndMs, (long)durationMs + 1));
    }

    /// <summary>
    /// Reports the work since the last heartbeat or break. Without it, long gaps between events count as idle time.
    /// </summary>
    void Heartbeat()
    {
        var durationMs = Math.Min(_now - _reportedUntil, SessionBreakMs);
        if (durationMs < 1000 || options.Rate < HeartbeatRateMin)
            return;
        End(BeginNow(EventType.UserInteraction).Text("action"u8, "heartbeat"u8).Number("duration"u8, durationMs));
        _reportedUntil = _now;
    }

    /// <summary>Takes a break, or ends the day after the last work period.</summary>
    /// <param name="leftMs">The time that the interrupted action takes after the break.</param>
    void Rest(long leftMs)
    {
        var end = _stretches[_stretch].EndMs;
        _now = end - 3;
        Heartbeat();
        // Below 30 events per hour, only some breaks produce pause and resume events.
        var isSaid = _task is { IsRunning: true } && Chance.Is(3_600_000 / _gapMs / 30);
        if (isSaid)
            Say("pause"u8, end - 1, isPaused: true);
        if (++_stretch == _stretches.Count)
        {
            IsOver = true;
            return;
        }
        _now = _reportedUntil = _stretches[_stretch].StartMs;
        if (_now - end >= SessionBreakMs)
        {
            User.Sessions++;
            TurnTo(_task, _project);
        }
        if (isSaid)
            Say("resume"u8, _now, isPaused: false);
        _now += leftMs;
    }

    void Say(ReadOnlySpan<byte> type, long atMs, bool isPaused)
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
