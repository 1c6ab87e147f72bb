using Pipeline.Faults.Harness;
using Pipeline.Faults.Requests;

namespace Pipeline.Faults.Catalogue;

/// <summary>
/// Two processors; again and again one of them is killed at a moment of chance, with requests short and long under way,
/// and started anew.
/// </summary>
sealed class KilledAtRandomUnderRequests() : RequestFault("processors killed at random", 0)
{
    static TimeSpan Lasts => TimeSpan.FromSeconds(Selection.IsAll ? 120 : 30);

    public override int UsualSeconds => (int)Lasts.TotalSeconds + 40;

    public override IReadOnlyList<Sign> Signs => [Sign.Silent(Sign.Processors)];

    public override async Task InjectAsync(FaultRun run) =>
        Seeds.Say($"{await KilledAtRandom.KillAsync(run, Lasts)} kills");
}

/// <summary>
/// Ingest is killed while the broker's acknowledgements are awaited: rows are there, of which the records never came to
/// the topic (what is sent to the broker is lost), and then others, of which they did (its answers are lost). Clients
/// that ask again have their request executed once; what nobody asks for again is given up as <c>not_read</c>.
/// </summary>
sealed class IngestKilledUnderRequests() : RequestFault("Ingest killed between a request's row and its record", 75)
{
    const int RowsMin = 8;

    int _rows;

    public override RequestShape Requests =>
        new()
        {
            HttpPerSecond = 25,
            ResendShare = 0.5,
            UnreadEnds = true,
        };

    public override bool SaysWhenItStruck => true;

    public override (string, string)[] ProcessorsSettings =>
        [.. base.ProcessorsSettings, ("Pipeline__Analysis__UnreadAfter", "00:00:25")];

    public override IReadOnlyList<Sign> Signs => [Sign.Silent(Sign.Ingest)];

    public override async Task InjectAsync(FaultRun run)
    {
        foreach (var recordIsLost in (bool[])[true, false, true])
        {
            await run.Kafka.Wire.SwallowAsync(0, upstream: recordIsLost);
            _rows += (int)
                await Until.TrueAsync(
                    "requests wait for the broker",
                    TimeSpan.FromSeconds(20),
                    () => run.Database.ValueAsync<long>("SELECT count(*) FROM control.tasks WHERE state = 1"),
                    n => n >= RowsMin
                );
            await run.Ingest.KillAsync();
            if (run.StruckAt == 0)
                run.Struck();
            await run.Kafka.Wire.ClearAsync();
            await Task.Delay(400);
            await run.StartIngestAsync();
            await Task.Delay(run.Random.Next(1500, 3000));
        }
    }

    public override async Task CheckAsync(FaultRun run, Findings findings)
    {
        Seeds.Say($"{_rows} rows waited for their records when Ingest was killed");
        await Until.TrueAsync(
            "rows without a record are given up",
            TimeSpan.FromSeconds(60),
            () => run.Database.ValueAsync<long>("SELECT count(*) FROM control.tasks WHERE error_code = 'not_read'"),
            n => n > 0
        );
    }
}

/// <summary>
/// Workers of Python are killed while they execute, about one a second: each costs its own request an attempt, and no
/// request its answer.
/// </summary>
sealed class PythonKilledUnderRequests() : RequestFault("Python workers killed", 40)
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

    public override bool SaysWhenItStruck => true;

    public override IReadOnlyList<Sign> Signs =>
        [Sign.Grows(Sign.Processors, "pipeline_analysis_executions_total", "outcome=\"worker_crashed\"")];

    /// <summary>
    /// One that is hit five times in a row would be a matter of chance; eight times is none any more.
    /// </summary>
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

    /// <summary>Python imports its libraries first; until then attempts fail, of which each request has so many.</summary>
    public override Task ReadyAsync(FaultRun run) =>
        Until.TrueAsync("workers of Python are there", TimeSpan.FromSeconds(30), () =>
            PythonWorkers.Of(run.Processors.Id).Count > 0
        );

    public override async Task InjectAsync(FaultRun run)
    {
        for (var kill = 0; kill < Kills; kill++)
        {
            await ReadyAsync(run);
            await Task.Delay(run.Random.Next(300, 1500));
            PythonWorkers.Kill(run.Processors.Id);
            if (run.StruckAt == 0)
                run.Struck();
        }
    }
}
