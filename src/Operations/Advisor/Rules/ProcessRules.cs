using Pipeline.Hosting.Health;
using Pipeline.Operations.Advisor.Snapshots;
using static Pipeline.Operations.Advisor.Rules.Wording;

namespace Pipeline.Operations.Advisor.Rules;

/// <summary>The rules about a whole process. Each returns null if it doesn't apply.</summary>
sealed class ProcessRules(Snapshot snapshot, IReadOnlyList<Snapshot> lastWeek)
{
    /// <summary>From this share on, a resource has nothing left to give.</summary>
    public const double Saturated = 0.88;

    /// <summary>Fewer requests say more about their clients than about Ingest.</summary>
    const int BatchesMin = 20;

    Resources Resources => snapshot.Resources;

    public Bottleneck? UnavailableServer() =>
        snapshot.MissingTopic is { } missing
            ? Found(
                "kafka",
                $"Kafka is running, but {missing}.",
                [$"Kafka reported this to {snapshot.Name}."],
                "Correct the setting, or create the topic and allow access to it."
            )
        : snapshot.RoundTripsMs.FirstOrDefault(s => s.Value is null).Key is { } server
            ? Found(
                server,
                $"{ServerName(server)} is unavailable.",
                [$"The last probes of {ServerName(server)} by {snapshot.Name} all failed."],
                $"Start {ServerName(server)}, or repair the connection to it. pipeline doctor shows the error."
            )
        : null;

    /// <summary>Response times include the upload, so slow responses alone may be the clients' fault.</summary>
    public Bottleneck? SlowIngest()
    {
        if (snapshot.Ingest is not { } ingest || ingest.Batches + ingest.OverloadedBatches < BatchesMin)
            return null;
        var rejected = (double)ingest.OverloadedBatches / (ingest.Batches + ingest.OverloadedBatches);
        var responseMs = 1000 * ingest.ResponseS / Math.Max(1, ingest.Batches);
        var roundTripMs = snapshot.RoundTripsMs.GetValueOrDefault(Dependencies.Kafka) ?? 0;
        var kafka = Found(
            Dependencies.Kafka,
            "Kafka limits Ingest.",
            [$"A round trip to Kafka takes {roundTripMs:N0} ms, and Ingest's CPU is {Percent(CpuUse)} busy."],
            "Check the brokers' disks and CPU, and the network between Ingest and Kafka."
        );
        var found =
            rejected < 0.01 && responseMs < 200 ? null
            : roundTripMs >= 100 ? kafka
            : rejected < 0.01 ? Memory("Ingest") ?? Cpu("Ingest")
            : Memory("Ingest")
                ?? Tenant("Ingest", ingest.Events)
                ?? Cpu("Ingest")
                ?? (responseMs >= 200 ? kafka : null);
        var symptom =
            $"Ingest responds in {responseMs:N0} ms and rejects {Percent(rejected)} of the batches as overloaded.";
        return found is null ? null : found with { Evidence = [symptom, .. found.Evidence] };
    }

    public Bottleneck? BusyPythonWorkers()
    {
        if (snapshot.Engine is not { Workers: > 0 } engine)
            return null;
        var (use, waiting) = (engine.WorkerUse(snapshot.Seconds), engine.WaitS / snapshot.Seconds);
        if (use < Saturated || waiting < 0.5)
            return null;
        var workers = Math.Min(2 * engine.Workers, (int)Resources.Cores);
        var found = Found(
            "python_workers",
            "The Python workers limit analyses.",
            [
                $"The Python workers ({engine.Workers}) are {Percent(use)} busy, and on average {waiting:0.#} calls wait for one.",
                $"The CPU is {Percent(CpuUse)} busy.",
            ],
            "Add an analysis process on another machine, or give this one more cores. More workers alone won't help."
        );
        return CpuUse >= Saturated || workers <= engine.Workers
            ? found
            : found.Set("Pipeline:Analysis:PythonWorkersMax", $"{workers}", ", and allow memory for the new workers");
    }

    /// <summary>The garbage collector is always busy under load, so it counts only while memory is short.</summary>
    public Bottleneck? Memory(string subject) =>
        Resources.GcPauseS / snapshot.Seconds is var paused
        && (Resources.MemoryUse >= 0.97 || Resources.MemoryUse >= 0.7 && paused >= 0.25)
            ? Found(
                "memory",
                $"Memory limits {subject}.",
                [
                    $"{Percent(Resources.MemoryUse)} of the available memory is in use. The process uses {Bytes(Resources.MemoryBytes)}.",
                    $"Garbage collection pauses the process {Percent(paused)} of the time.",
                ],
                "Raise the memory limit of the process, or give its machine more memory."
            )
            : null;

    public Bottleneck? Cpu(string subject)
    {
        if (CpuUse < Saturated)
            return null;
        var own = Resources.ProcessCpuUse(snapshot.Seconds);
        return Found(
            "cpu",
            $"CPU limits {subject}.",
            [
                $"The cores that the process may use ({Resources.Cores:0.##}) are {Percent(CpuUse)} busy. This process uses {Percent(own)}.",
            ],
            own >= 0.6
                ? "Give the process more cores, or add another one on a different machine."
                : "Give the machine more cores, or move other programs, such as the servers, to a different machine."
        );
    }

    /// <summary>
    /// Being the largest tenant isn't a flood. It must also send twice as much as it ever did without a backlog.
    /// </summary>
    /// <param name="arrived">The events of all tenants that arrived during the interval.</param>
    public Bottleneck? Tenant(string subject, long arrived)
    {
        if (snapshot.Tenants is not { } now)
            return null;
        var peak = lastWeek
            .Where(s => s.Roles == snapshot.Roles && !s.IsBehind && s.Ingest is not { OverloadedBatches: > 0 })
            .Max(s => s.Tenants?.AtMost(now.Top) / s.Seconds);
        var share = (double)now.TopEvents / now.AllEvents;
        var rate = share * arrived / snapshot.Seconds;
        if (share is < 0.7 or 1 || peak is not { } usual || rate < 2 * usual)
            return null;
        return Found(
            "tenant",
            $"The tenant \"{now.Top}\" floods {subject}.",
            [
                $"The tenant sends {Percent(share)} of the events, {Rate(rate)} per second.",
                $"It usually sends no more than {Rate(usual)} per second.",
            ],
            "Slow this tenant down: limit the API keys with Pipeline:Limits:EventsPerSecond. If its events aren't "
                + "needed, drop them with pipeline switch drop --tenant."
        );
    }

    public double CpuUse => Resources.CpuUse(snapshot.Seconds);

    public Bottleneck Found(string kind, string summary, IReadOnlyList<string> evidence, string change) =>
        new(kind, summary, evidence, change, Process: snapshot.Name);
}

static class BottleneckChanges
{
    public static Bottleneck Set(this Bottleneck bottleneck, string setting, string value, string reason = "") =>
        bottleneck with
        {
            Change = $"Set {setting} to {value}{reason}.",
            Setting = setting,
            Value = value,
        };
}
