using Pipeline.Faults.Harness;
using Pipeline.Faults.Requests;

namespace Pipeline.Faults.Catalogue;

/// <summary>
/// Two processors run short and long jobs. One of them is repeatedly killed at a random moment and restarted.
/// </summary>
sealed class KilledAtRandomWithJobs() : JobFault("processors killed at random", 0)
{
    static TimeSpan Duration => TimeSpan.FromSeconds(Selection.IsAll ? 120 : 30);

    public override int UsualSeconds => (int)Duration.TotalSeconds + 40;

    public override IReadOnlyList<FaultSignal> Signals => [FaultSignal.Unresponsive(FaultSignal.Processors)];

    public override async Task InjectAsync(FaultRun run) =>
        CurrentTest.Log($"{await KilledAtRandom.KillAsync(run, Duration)} kills");
}

/// <summary>
/// Ingest is killed while it waits for the broker's acknowledgements. This leaves rows whose records never reached the
/// topic (the produce requests were lost), and rows whose records did (the responses were lost). A job that is resent
/// runs once. A job that has no record and isn't resent is abandoned as <c>not_read</c>.
/// </summary>
sealed class IngestKilledWithJobs() : JobFault("Ingest killed between a job's row and its record", 75)
{
    const int RowsMin = 8;

    int _rows;

    public override RequestShape Requests =>
        new()
        {
            HttpPerSecond = 25,
            ResendShare = 0.5,
            AbandonsUnread = true,
        };

    public override bool MarksOwnStart => true;

    public override (string, string)[] ProcessorsSettings =>
        [.. base.ProcessorsSettings, ("Pipeline__Analysis__UnreadAfter", "00:00:25")];

    public override IReadOnlyList<FaultSignal> Signals => [FaultSignal.Unresponsive(FaultSignal.Ingest)];

    public override async Task InjectAsync(FaultRun run)
    {
        foreach (var recordIsLost in (bool[])[true, false, true])
        {
            await run.Kafka.Link.DropTrafficAsync(0, upstream: recordIsLost);
            _rows += (int)
                await Until.TrueAsync(
                    "submissions wait for the broker",
                    TimeSpan.FromSeconds(20),
                    () => run.Database.ValueAsync<long>("SELECT count(*) FROM control.tasks WHERE state = 1"),
                    n => n >= RowsMin
                );
            await run.Ingest.KillAsync();
            if (run.FaultStartedAt == 0)
                run.MarkFaultStarted();
            await run.Kafka.Link.ClearAsync();
            await Task.Delay(400);
            await run.StartIngestAsync();
            await Task.Delay(run.Random.Next(1500, 3000));
        }
    }

    public override async Task CheckAsync(FaultRun run, Findings findings)
    {
        CurrentTest.Log($"{_rows} rows waited for their records when Ingest was killed");
        await Until.TrueAsync(
            "jobs without a record are abandoned",
            TimeSpan.FromSeconds(60),
            () => run.Database.ValueAsync<long>("SELECT count(*) FROM control.tasks WHERE error_code = 'not_read'"),
            n => n > 0
        );
    }
}

/// <summary>
/// Python workers are killed during execution, about once a second. Each kill costs the running job one attempt, but
/// every job still gets its result.
/// </summary>
sealed class PythonKilledWithJobs() : JobFault("Python workers killed", 40)
{
    const int Kills = 15;

    string _algorithms = "";

    public override Need Needs => base.Needs | Need.Python;

    public override RequestShape Requests =>
        new()
        {
            HttpPerSecond = 6,
            DirectPerSecond = 6,
            PythonShare = 0.4,
        };

    public override bool MarksOwnStart => true;

    public override IReadOnlyList<FaultSignal> Signals =>
        [
            FaultSignal.Increases(
                FaultSignal.Processors,
                "pipeline_analysis_executions_total",
                "outcome=\"worker_crashed\""
            ),
        ];

    /// <summary>A job could be hit five times in a row by chance, but eight times is very unlikely.</summary>
    public override (string, string)[] ProcessorsSettings =>
        [
            .. base.ProcessorsSettings,
            ("Pipeline__Analysis__Python", "on"),
            ("Pipeline__Analysis__PythonFolder", Path.Combine(Repository.Root, "python")),
            ("Pipeline__Analysis__PythonAlgorithms", _algorithms),
            ("Pipeline__Analysis__LongFrom", "00:00:10"),
            ("Pipeline__RabbitMq__AttemptsMax", "8"),
        ];

    public override async Task PrepareAsync(FaultRun run)
    {
        _algorithms = Directory.CreateDirectory(Path.Combine(run.Lane.Folder, run.DatabaseName)).FullName;
        await File.WriteAllTextAsync(
            Path.Combine(_algorithms, "slow.py"),
            $$"""
            import time

            def {{RequestTraffic.Slow}}(data, params):
                time.sleep(0.2)
                return {"value": sum(data)}
            """
        );
    }

    /// <summary>
    /// Python first imports its libraries. Until then, attempts fail, and each job has a limited number of them.
    /// </summary>
    public override Task WaitUntilReadyAsync(FaultRun run) =>
        Until.TrueAsync("Python workers are running", TimeSpan.FromSeconds(30), () =>
            PythonWorkers.Of(run.Processors.Id).Count > 0
        );

    public override async Task InjectAsync(FaultRun run)
    {
        for (var kill = 0; kill < Kills; kill++)
        {
            await WaitUntilReadyAsync(run);
            await Task.Delay(run.Random.Next(300, 1500));
            PythonWorkers.Kill(run.Processors.Id);
            if (run.FaultStartedAt == 0)
                run.MarkFaultStarted();
        }
    }
}
