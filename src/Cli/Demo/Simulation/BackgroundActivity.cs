namespace Pipeline.Cli.Demo.Simulation;

/// <summary>Simulates the events that accompany annotation: loads, navigation, performance and errors.</summary>
sealed class BackgroundActivity(Workday workday)
{
    /// <summary>The fraction of the simulation after which a new release of the tool makes loading faster.</summary>
    const double NewReleaseProgress = 0.6;

    ref SeededRandom Rng => ref workday.Rng;

    bool HasNewRelease => workday.Progress > NewReleaseProgress;

    /// <summary>Simulates loading a task's item.</summary>
    public void Load(SimulatedTask task)
    {
        var median =
            task.Tool.LoadMs * (HasNewRelease ? 0.65 : 1) * (workday.HasIncident ? 2.2 : 1) / workday.User.MachineSpeed;
        var duration = workday.NextDuration(median, 0.7);
        workday.End(
            workday
                .Begin(EventType.ToolEfficiency, duration)
                .Text("tool"u8, task.Tool.EditingTools[0])
                .Text("action"u8, "load"u8)
                .Number("duration"u8, duration)
                .Bool("success"u8, !Rng.NextBool(0.005))
        );
        if (Rng.NextBool(0.3))
            workday.End(
                workday
                    .BeginNow(EventType.Performance)
                    .Number("load_time"u8, duration)
                    .Number("network_latency"u8, NextLatency())
            );
    }

    /// <summary>Simulates an interaction that changes no annotation, such as zooming.</summary>
    public void Interact()
    {
        var duration = Rng.NextBool(0.5) ? workday.NextDuration(700, 0.8) : -1;
        var writer = workday
            .Begin(EventType.UserInteraction, Math.Max(0, duration))
            .Text("action"u8, Rng.Pick(SampleTexts.Interactions))
            .Text("element"u8, Rng.Pick(SampleTexts.Elements));
        if (duration >= 0)
            writer.Number("duration"u8, duration);
        if (Rng.NextBool(0.4))
            writer.Number("count"u8, Rng.Geometric(3));
        workday.End(writer);
    }

    public void RunBetweenObjects(SimulatedTask task)
    {
        while (Rng.NextBool(0.4))
            Interact();
        if (Rng.NextBool(0.22))
            SamplePerformance(task);
        if (Rng.NextBool(0.012 * (HasNewRelease ? 0.6 : 1) * (workday.HasIncident ? 6 : 1)))
            WriteError();
    }

    void SamplePerformance(SimulatedTask task)
    {
        var fps = Math.Clamp(
            (task.Tool.HasFrames ? 48 : 58)
                * workday.User.MachineSpeed
                * Rng.LogNormal(1, 0.15)
                * (workday.HasIncident ? 0.9 : 1),
            3,
            60
        );
        var writer = workday
            .BeginNow(EventType.Performance)
            .Number("fps"u8, fps)
            .Number("memory_usage"u8, Rng.LogNormal(task.Tool.HasFrames ? 1400 : 520, 0.3));
        if (Rng.NextBool(0.8))
            writer.Number("cpu_usage"u8, Math.Min(100, Rng.LogNormal(28, 0.5) / workday.User.MachineSpeed));
        else
            writer.Null("cpu_usage"u8);
        workday.End(
            writer
                .Number("render_time"u8, 1000 / fps * Rng.Between(0.4, 0.9))
                .Number("network_latency"u8, NextLatency())
        );
    }

    double NextLatency() => Rng.LogNormal(workday.HasIncident ? 140 : 45, 0.5);

    void WriteError()
    {
        var error = Rng.Pick(BrowserError.All);
        workday.End(
            workday
                .BeginNow(EventType.Error)
                .Text("type"u8, error.Type)
                .Text("message"u8, error.Message)
                .Text("severity"u8, error.Severity)
                .Text("fingerprint"u8, error.Fingerprint),
            HasNewRelease ? """{"version":"2.5.0"}"""u8 : """{"version":"2.4.1"}"""u8
        );
    }
}
