namespace Pipeline.Cli.Demo.Simulation;

enum Source
{
    Manual,
    Model,
    Imported,
}

/// <summary>
/// Simulates the work on one object, which is drawn by hand, imported or proposed by a model, and may then be
/// corrected, completed, saved or deleted.
/// </summary>
sealed class ObjectSimulator(Workday workday)
{
    AnnotationKind _kind = null!;
    byte[] _editingTool = [];

    ref SeededRandom Rng => ref workday.Rng;

    public void Annotate(SimulatedTask task)
    {
        _kind = Rng.Pick(task.Kinds);
        _editingTool = Rng.Pick(task.Tool.EditingTools);
        var number = task.FirstObject + task.ObjectCount;
        // Model proposals become more common as the simulation progresses.
        var source =
            Rng.NextBool(0.1 + (0.4 * workday.Progress)) ? Source.Model
            : Rng.NextBool(0.04) ? Source.Imported
            : Source.Manual;
        if (task.Tool.HasFrames && Rng.NextBool(0.5))
            WriteToolEvent(
                "frame_switch"u8,
                workday.NextDuration(180 * (workday.HasIncident ? 2.5 : 1) / workday.User.MachineSpeed, 0.6)
            );
        if (source == Source.Model)
            Propose();
        else if (source == Source.Manual)
            Draw();
        if (!TryCreate(task, number, source))
            return;
        task.ObjectCount++;
        task.Owner.ObjectCount = Math.Max(task.Owner.ObjectCount, number + 1);
        Refine(task, number);
        if (Rng.NextBool(0.55))
            WriteAnnotation(task, number, "complete"u8, workday.NextDuration(900));
        Finish(task, number);
    }

    void Propose()
    {
        var duration = workday.NextDuration(1400 * (workday.HasIncident ? 3 : 1), 0.6);
        WriteToolEvent("model_run"u8, duration, !Rng.NextBool(0.02));
        if (Rng.NextBool(0.5))
            workday.End(
                workday
                    .BeginNow(EventType.BackendComputation)
                    .Text("job"u8, "proposal"u8)
                    .Text("model"u8, Rng.Pick(SampleTexts.Models))
                    .Number("duration"u8, 0.8 * duration)
                    .Number("queue_ms"u8, workday.NextDuration(40, 1))
                    .Number("candidates"u8, Rng.Geometric(4))
            );
    }

    void Draw()
    {
        if (Rng.NextBool(0.15))
            WriteToolEvent("activate"u8, workday.NextDuration(250));
        if (Rng.NextBool(0.25))
            WriteToolEvent("hotkey"u8, workday.NextDuration(60));
        while (Rng.NextBool(0.06 * workday.Slowness))
        {
            WriteToolEvent("draw_start"u8, 0);
            WriteToolEvent("draw_cancel"u8, workday.NextDuration(1800 * workday.Slowness));
        }
        if (!Rng.NextBool(0.4))
            return;
        WriteToolEvent("draw_start"u8, 0);
        WriteToolEvent("draw_end"u8, workday.NextDuration(0.6 * _kind.MedianMs * workday.Slowness));
    }

    /// <returns>True if the object was created.</returns>
    bool TryCreate(SimulatedTask task, int number, Source source)
    {
        var effort = source == Source.Manual ? 1 : 0.35;
        if (Rng.NextBool(0.03))
            WriteAnnotation(task, number, "start"u8, 0);
        var fails = Rng.NextBool(0.02 * workday.Slowness);
        WriteAnnotation(
            task,
            number,
            "create"u8,
            workday.NextDuration(effort * _kind.MedianMs * workday.Slowness),
            !fails,
            source
        );
        return !fails && !workday.IsOver;
    }

    /// <summary>Corrects the object. Less proficient users make more corrections and undo more often.</summary>
    void Refine(SimulatedTask task, int number)
    {
        while (Rng.NextBool(0.3 * workday.Slowness))
            WriteAnnotation(task, number, "update"u8, workday.NextDuration(0.25 * _kind.MedianMs * workday.Slowness));
        while (Rng.NextBool(0.16 * workday.Slowness))
        {
            WriteToolEvent("undo"u8, workday.NextDuration(90));
            if (Rng.NextBool(0.25))
                WriteToolEvent("redo"u8, workday.NextDuration(90));
        }
    }

    /// <summary>Usually saves the object, and occasionally modifies or deletes it afterwards.</summary>
    void Finish(SimulatedTask task, int number)
    {
        if (Rng.NextBool(0.6))
            WriteAnnotation(
                task,
                number,
                "save"u8,
                workday.NextDuration(350),
                !Rng.NextBool(workday.HasIncident ? 0.06 : 0.01)
            );
        if (Rng.NextBool(0.15))
            Save();
        if (Rng.NextBool(0.1 * workday.Slowness))
            WriteAnnotation(task, number, "modify"u8, workday.NextDuration(0.3 * _kind.MedianMs * workday.Slowness));
        if (Rng.NextBool(0.03 * workday.Slowness))
            WriteAnnotation(task, number, "delete"u8, workday.NextDuration(300));
    }

    /// <summary>Changes an existing object as the current user, who may not be the task's owner.</summary>
    public void Change(SimulatedTask task, int index, ReadOnlySpan<byte> type)
    {
        _kind = task.Kinds[index % task.Kinds.Length];
        _editingTool = task.Tool.EditingTools[index % task.Tool.EditingTools.Length];
        WriteAnnotation(
            task,
            task.FirstObject + index,
            type,
            workday.NextDuration(0.4 * _kind.MedianMs * workday.Slowness)
        );
    }

    public void Save() =>
        WriteToolEvent(
            "save"u8,
            workday.NextDuration(420 * (workday.HasIncident ? 4 : 1), 0.7),
            !Rng.NextBool(workday.HasIncident ? 0.08 : 0.01)
        );

    void WriteToolEvent(ReadOnlySpan<byte> action, double durationMs, bool success = true) =>
        workday.End(
            workday
                .Begin(EventType.ToolEfficiency, durationMs)
                .Text("tool"u8, _editingTool)
                .Text("action"u8, action)
                .Number("duration"u8, durationMs)
                .Bool("success"u8, success)
        );

    void WriteAnnotation(
        SimulatedTask task,
        int number,
        ReadOnlySpan<byte> type,
        double durationMs,
        bool success = true,
        Source? source = null
    )
    {
        // Occasionally report an outlier duration, as if the page had been left open over lunch.
        var reportedMs = Rng.NextBool(0.0005) ? Rng.Between(31, 150) * 60_000 : durationMs;
        var writer = workday
            .Begin(EventType.Annotation, durationMs)
            .Text("type"u8, type)
            .Text("annotationType"u8, _kind.Name)
            .Number("duration"u8, reportedMs)
            .Bool("success"u8, success)
            .Text("objectId"u8, "sim-object-"u8, task.Owner.Number + 1, number);
        if (source is { } origin)
            writer.Text("source"u8, SampleTexts.Sources[(int)origin]);
        if (!success)
            writer.Text("error"u8, Rng.Pick(SampleTexts.AnnotationErrors));
        workday.End(writer);
    }
}
