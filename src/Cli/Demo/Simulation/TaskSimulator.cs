namespace Pipeline.Cli.Demo.Simulation;

/// <summary>
/// Simulates a user's day. In order of priority, the user continues the current task, reworks returned tasks, reviews
/// other users' tasks, and starts new ones.
/// </summary>
sealed class TaskSimulator(Workday workday)
{
    /// <summary>After a task has waited this long, project members who aren't reviewers may review it too.</summary>
    const long OverdueMs = 4 * 24 * 3_600_000L;

    readonly ObjectSimulator _objects = new(workday);
    readonly BackgroundActivity _background = new(workday);

    EventJsonWriter _writer = null!;

    Annotator User => workday.User;

    public void RunDay()
    {
        _background.Interact();
        while (!workday.IsOver)
        {
            if (User.CurrentTask is { } open)
                Continue(open);
            else if (User.Returned.TryPeek(out var returned) && returned.ReadyAtMs < workday.NowMs)
                Rework(User.Returned.Dequeue());
            else if (TakeForReview() is { } submitted)
                Review(submitted);
            else
                Start();
        }
    }

    /// <summary>Creates about a week of tasks in advance, so that every project has tasks to do.</summary>
    void CreateTasks()
    {
        for (var remaining = workday.TasksPerWeek; remaining > 0; remaining--)
        {
            var project =
                User.Projects.Length > 1 && workday.Rng.NextBool(0.3)
                    ? workday.Rng.Pick(User.Projects)
                    : User.Projects[0];
            User.ToDo.Enqueue(project);
            workday.SwitchTo(null, project);
            workday.End(
                workday
                    .BeginNow(EventType.TaskStatus)
                    .Text("type"u8, "create"u8)
                    .Text("taskId"u8, "sim-task-"u8, User.Number + 1, User.TaskCount + User.ToDo.Count)
            );
        }
    }

    void Start()
    {
        if (User.ToDo.Count <= workday.TasksPerWeek / 2)
            CreateTasks();
        var project = User.ToDo.Peek();
        var targetObjects = workday.Rng.Geometric(project.ObjectsPerTask);
        var task = new SimulatedTask(
            User,
            project,
            workday.Rng.NextInt(project.Tools.Length),
            ++User.TaskCount,
            targetObjects
        );
        workday.SwitchTo(task, project);
        task.StartedAtMs = workday.NowMs;
        WriteStatus(task, "start"u8, 0);
        if (workday.IsOver)
        {
            // The day ended, so the start event was dropped. The task starts on the next workday.
            User.TaskCount--;
            return;
        }
        User.ToDo.Dequeue();
        OpenTask(task);
        if (workday.Rng.NextBool(0.03))
            Skip(task);
    }

    void Skip(SimulatedTask task)
    {
        BeginStatus(task, "skip"u8, workday.NextDuration(8000))
            .Text("reason"u8, workday.Rng.Pick(SampleTexts.SkipReasons));
        EndStatus();
        CloseTask(task);
    }

    void Continue(SimulatedTask task)
    {
        if (task.IsPaused)
        {
            WriteStatus(task, "resume"u8, 0);
            (task.IsPaused, task.IsRunning) = (workday.IsOver, !workday.IsOver);
            _background.Load(task);
        }
        if (task.IsRework)
        {
            Correct(task);
            return;
        }
        while (!workday.IsOver && task.ObjectCount < task.TargetObjects)
        {
            _objects.Annotate(task);
            _background.RunBetweenObjects(task);
        }
        if (workday.IsOver)
            return;
        if (!task.IsCompleted)
        {
            Finish(task, "complete"u8);
            task.IsCompleted = !workday.IsOver;
        }
        Submit(task);
    }

    void Submit(SimulatedTask task)
    {
        Finish(task, "submit"u8);
        if (workday.IsOver)
            return;
        CloseTask(task);
        task.ReadyAtMs = workday.NowMs;
        // The user notices a mistake right after submitting.
        if (workday.Rng.NextBool(0.04 * workday.Slowness))
            User.Returned.Enqueue(task);
        // Reviewers overlook a few tasks, which then stay submitted.
        else if (!workday.Rng.NextBool(0.002))
            task.Project.Submit(task);
    }

    void Rework(SimulatedTask task)
    {
        workday.SwitchTo(task, task.Project);
        task.IsRework = true;
        WriteStatus(task, "modify"u8, workday.NextDuration(3000));
        if (workday.IsOver)
        {
            User.Returned.Enqueue(task);
            return;
        }
        OpenTask(task);
        Correct(task);
    }

    void Correct(SimulatedTask task)
    {
        for (
            var remaining = workday.Rng.Geometric(1 + (0.3 * task.ObjectCount));
            remaining > 0 && task.ObjectCount > 0 && !workday.IsOver;
            remaining--
        )
        {
            _objects.Change(task, workday.Rng.NextInt(task.ObjectCount), "modify"u8);
            _background.RunBetweenObjects(task);
        }
        _objects.Save();
        if (!workday.IsOver)
            Submit(task);
    }

    /// <summary>Takes another user's task from the review queue of one of this user's projects.</summary>
    SimulatedTask? TakeForReview()
    {
        if (workday.Rng.NextBool(0.08))
            return null;
        var submittedBefore = workday.NowMs - (User.IsReviewer ? 0 : OverdueMs);
        foreach (var project in User.Projects)
            if (project.TakeForReview(task => task.Owner != User && task.ReadyAtMs < submittedBefore) is { } task)
                return task;
        return null;
    }

    void Review(SimulatedTask task)
    {
        workday.SwitchTo(task, task.Project);
        _background.Load(task);
        for (var interactions = workday.Rng.Geometric(3); interactions > 0; interactions--)
            _background.Interact();
        if (task.ObjectCount > 0 && workday.Rng.NextBool(0.25))
            _objects.Change(task, workday.Rng.NextInt(task.ObjectCount), "update"u8);
        var isApproved = workday.Rng.NextBool(0.55 + (0.43 * task.Owner.Proficiency));
        BeginStatus(task, isApproved ? "mark_valid"u8 : "mark_invalid"u8, workday.NextDuration(6000))
            .Bool("success"u8, true);
        EndStatus();
        if (workday.IsOver)
            // The day ended, so the review event was dropped. Queue the task again.
            task.Project.Submit(task);
        else if (!isApproved)
        {
            task.ReadyAtMs = workday.NowMs;
            task.Owner.Returned.Enqueue(task);
        }
        workday.SwitchTo(null, task.Project);
    }

    void OpenTask(SimulatedTask task)
    {
        (User.CurrentTask, task.IsRunning) = (task, true);
        _background.Load(task);
    }

    void CloseTask(SimulatedTask task)
    {
        if (workday.IsOver)
            return;
        (User.CurrentTask, task.IsRunning) = (null, false);
        workday.SwitchTo(null, task.Project);
    }

    void Finish(SimulatedTask task, ReadOnlySpan<byte> type)
    {
        var succeeded = !workday.Rng.NextBool(0.01);
        var writer = BeginStatus(task, type, workday.NextDuration(1500))
            .Bool("success"u8, succeeded)
            .Number("annotationCount"u8, task.ObjectCount)
            .Number("elapsed_ms"u8, Math.Max(0, workday.NowMs - task.StartedAtMs));
        if (!succeeded)
            writer.Text("error"u8, "the server answered late; sent again"u8);
        EndStatus();
    }

    void WriteStatus(SimulatedTask task, ReadOnlySpan<byte> type, double durationMs)
    {
        BeginStatus(task, type, durationMs);
        EndStatus();
    }

    EventJsonWriter BeginStatus(SimulatedTask task, ReadOnlySpan<byte> type, double durationMs) =>
        _writer = workday
            .Begin(EventType.TaskStatus, durationMs)
            .Text("type"u8, type)
            .Text("taskId"u8, "sim-task-"u8, task.Owner.Number + 1, task.Number)
            .Number("duration"u8, durationMs);

    void EndStatus() => workday.End(_writer);
}
