using Npgsql;
using Pipeline.Faults.Harness;
using Pipeline.Support;

namespace Pipeline.Faults.Catalogue;

/// <summary>PostgreSQL is stopped with one of three signals, and restarted.</summary>
sealed class PostgresStops(string name, int signal) : Fault(name, 18)
{
    public override TimeSpan MinDuration => TimeSpan.FromSeconds(5);

    public override IReadOnlyList<FaultSignal> Signals =>
        [
            .. FaultSignal.Down(FaultSignal.Processors, "postgres"),
            .. FaultSignal.Down(FaultSignal.Ingest, "postgres"),
            .. FaultSignal.Fails("postgres"),
        ];

    public override Task InjectAsync(FaultRun run) => run.Postgres.StopAsync(signal);

    public override Task HealAsync(FaultRun run) => run.Postgres.EnsureRunningAsync();

    public override Task WaitForEffectsAsync(FaultRun run) => OpenedBreaker.WaitAsync(run);
}

/// <summary>
/// A fault that makes every call to PostgreSQL fail must open its circuit breaker, although that can take a while.
/// </summary>
static class OpenedBreaker
{
    public static Task WaitAsync(FaultRun run) =>
        Until.DoneAsync(
            "PostgreSQL's circuit breaker opens",
            WaitLimits.Default with
            {
                WithoutProgress = TimeSpan.FromSeconds(30),
            },
            async () => (await HostSnapshot.ProbeAsync(run.Processors)).Field("breakers.postgres.opened") ?? "0",
            opened => opened != "0"
        );
}

/// <summary>
/// The connection breaks during COMMIT. In half of the rounds, the server commits and the response is lost. In the
/// other half, the request is lost.
/// </summary>
sealed class CutInsideCommit() : Fault("connection cut inside COMMIT", 25)
{
    const int Rounds = 6,
        RoundsMax = 40;
    const string CommitLost = "the connection was lost during COMMIT";
    const float CommitSeconds = 0.4f;
    const string Committing =
        "SELECT count(*) FROM pg_stat_activity WHERE datname = current_database() AND state = 'active' AND query ILIKE 'COMMIT%'";

    int _unacknowledgedCommits;

    public override IReadOnlyList<FaultSignal> Signals =>
        [
            FaultSignal.Increases(FaultSignal.Processors, "pipeline_process_failures_total", "kind=\"fenced\""),
            FaultSignal.Failures(),
        ];

    public override async Task InjectAsync(FaultRun run)
    {
        await FenceLog.SlowCommitsAsync(run.Database, CommitSeconds);
        // On a busy machine, a cut can come too late for its COMMIT.
        bool Missed() => _unacknowledgedCommits == 0 || run.Processors.Find(CommitLost) is null;
        for (var round = 0; round < Rounds || (round < RoundsMax && Missed()); round++)
        {
            if (round % 2 == 1)
                await run.PostgresLink.DropTrafficAsync(300, upstream: true);
            else
                await Until.TrueAsync(
                    "a COMMIT is in progress",
                    TimeSpan.FromSeconds(15),
                    () => run.Database.ValueAsync<long>(Committing),
                    n => n > 0
                );
            var seq = await run.Database.ValueAsync<long>("SELECT coalesce(max(seq), 0) FROM faults.commits");
            await Task.Delay(round % 2 == 1 ? 350 : 0);
            await run.PostgresLink.CutAsync();
            await Task.Delay(600);
            // Count the rounds in which the server committed without the client knowing.
            _unacknowledgedCommits +=
                round % 2 == 0
                && await run.Database.ValueAsync<long>(
                    "SELECT count(*) FROM faults.commits WHERE seq > $1 AND next > old_next",
                    seq
                ) > 0
                    ? 1
                    : 0;
            await run.PostgresLink.ClearAsync();
            await run.PostgresLink.ReconnectAsync();
            await Task.Delay(run.Random.Next(500, 1200));
        }
    }

    public override Task HealAsync(FaultRun run) => FenceLog.SlowCommitsAsync(run.Database, 0);

    public override Task CheckAsync(FaultRun run, Findings findings)
    {
        findings.Expect(_unacknowledgedCommits > 0, "no connection was cut while the server was committing");
        findings.Expect(
            run.Processors.Find(CommitLost) is not null,
            "the processors logged no COMMIT with an unknown outcome"
        );
        return Task.CompletedTask;
    }
}

/// <summary>The tables are on a small file system that fills up.</summary>
sealed class DiskFull() : Fault("disk full", 25)
{
    const int Megabytes = 160;

    string _mount = "",
        _tablespace = "";
    OwnPostgres? _postgres;

    public override Need Needs => Need.Root;

    public override TimeSpan MinDuration => TimeSpan.FromSeconds(5);

    public override IReadOnlyList<FaultSignal> Signals => FaultSignal.Fails("postgres");

    public override async Task<string?> TablespaceAsync(Lane lane)
    {
        _postgres = await lane.Postgres;
        _tablespace = $"small_{Guid.NewGuid():N}"[..14];
        _mount = Path.Combine(lane.Folder, _tablespace);
        Directory.CreateDirectory(_mount);
        await OwnProcess.RunAsync("mount", "-t", "tmpfs", "-o", $"size={Megabytes}m,mode=1777", "tmpfs", _mount);
        await OwnProcess.RunAsUserAsync("mkdir", "-m", "700", Path.Combine(_mount, "tables"));
        await _postgres.ExecuteAsync($"CREATE TABLESPACE {_tablespace} LOCATION '{Path.Combine(_mount, "tables")}'");
        return _tablespace;
    }

    public override async Task InjectAsync(FaultRun run)
    {
        var block = new byte[64 * 1024];
        await using var filler = File.Create(Path.Combine(_mount, "filler"), block.Length);
        try
        {
            while (true)
            {
                await filler.WriteAsync(block);
                await filler.FlushAsync();
            }
        }
        catch (IOException)
        {
            // The file system is full.
        }
    }

    public override Task HealAsync(FaultRun run)
    {
        File.Delete(Path.Combine(_mount, "filler"));
        return Task.CompletedTask;
    }

    public override async Task CleanUpAsync(Lane lane)
    {
        if (_mount.Length == 0)
            return;
        await _postgres!.ExecuteAsync($"DROP TABLESPACE IF EXISTS {_tablespace}");
        await OwnProcess.RunAsync("umount", "-l", _mount);
    }
}

/// <summary>For 30 s, another session holds a lock that every batch needs.</summary>
sealed class LongLock() : Fault("lock held for 30 s", 50)
{
    NpgsqlConnection? _holder;

    public override LoadShape FaultLoad => new() { BatchesPerSecond = 5, DirectPerSecond = 120 };

    public override TimeSpan MinDuration => TimeSpan.FromSeconds(30);

    public override IReadOnlyList<FaultSignal> Signals => [FaultSignal.Queued(20), FaultSignal.OldBacklog];

    public override async Task InjectAsync(FaultRun run)
    {
        _holder = run.Postgres.NewConnection(run.DatabaseName);
        await _holder.OpenAsync();
        await using var command = new NpgsqlCommand(
            "BEGIN; LOCK TABLE rev_1.event_ledger IN ACCESS EXCLUSIVE MODE",
            _holder
        );
        await command.ExecuteNonQueryAsync();
    }

    public override async Task HealAsync(FaultRun run) => await _holder!.DisposeAsync();
}

/// <summary>Other clients use all connection slots, and the pipeline's sessions are terminated.</summary>
sealed class TooManyConnections() : Fault("too many connections", 25)
{
    const int RoundsMax = 200,
        ClearPollsMin = 4;
    static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(250);

    readonly List<NpgsqlConnection> _taken = [];

    public override bool MarksOwnStart => true;

    public override TimeSpan MinDuration => TimeSpan.FromSeconds(10);

    public override IReadOnlyList<FaultSignal> Signals =>
        [.. FaultSignal.Down(FaultSignal.Processors, "postgres"), .. FaultSignal.Fails("postgres")];

    public override async Task InjectAsync(FaultRun run)
    {
        // Each terminated session frees a slot, and the pipeline may take it again, so this needs several rounds. One
        // poll is not enough, because a session that is still being opened holds a slot but isn't listed yet.
        var clear = 0;
        for (var round = 0; round < RoundsMax; round++)
        {
            while (await TryTakeAsync(run)) { }
            // The test's own pool may have no idle connection, and it can't open one now.
            clear = await run.Database.TerminateSessionsAsync(_taken[0]) > 0 ? 0 : clear + 1;
            if (clear == ClearPollsMin)
            {
                run.MarkFaultStarted();
                return;
            }
            if (clear > 0)
                await Task.Delay(PollInterval);
        }
        throw new TimeoutException("the pipeline kept its connections");
    }

    async Task<bool> TryTakeAsync(FaultRun run)
    {
        var connection = run.Postgres.NewConnection("postgres");
        try
        {
            await connection.OpenAsync();
            _taken.Add(connection);
            return true;
        }
        catch (PostgresException e) when (e.SqlState == PostgresErrorCodes.TooManyConnections)
        {
            await connection.DisposeAsync();
            return false;
        }
    }

    public override async Task HealAsync(FaultRun run)
    {
        foreach (var connection in _taken)
            await connection.DisposeAsync();
    }

    public override Task WaitForEffectsAsync(FaultRun run) => OpenedBreaker.WaitAsync(run);
}

/// <summary>
/// A batch and another session each hold a lock that the other needs. PostgreSQL aborts the one that waited first,
/// which is the batch.
/// </summary>
sealed class Deadlock() : Fault("deadlock", 22)
{
    const string Blocked =
        "SELECT count(*) FROM pg_stat_activity WHERE datname = current_database() AND wait_event_type = 'Lock' AND application_name = 'pipeline-events-postgres'";
    const int Rounds = 3,
        RoundsMax = 30;

    long _deadlocks;

    public override IReadOnlyList<FaultSignal> Signals =>
        [
            FaultSignal.Increases(FaultSignal.Processors, "pipeline_process_failures_total", "kind=\"postgres\""),
            FaultSignal.Failures(),
        ];

    public override async Task InjectAsync(FaultRun run)
    {
        // If the test needs longer than deadlock_timeout to close the cycle, PostgreSQL aborts the test's transaction.
        var batchAborted = false;
        for (var round = 0; round < Rounds || (round < RoundsMax && !batchAborted); round++)
        {
            await using var other = run.Postgres.NewConnection(run.DatabaseName);
            await other.OpenAsync();
            // The batch locks its offsets row and then the outcomes. The test locks them in the opposite order.
            await RunAsync(other, "BEGIN; SELECT 1 FROM rev_1.outcomes WHERE partition = 0 FOR UPDATE");
            await Until.TrueAsync(
                "a batch waits for the test's lock",
                TimeSpan.FromSeconds(15),
                () => run.Database.ValueAsync<long>(Blocked),
                n => n > 0
            );
            try
            {
                await RunAsync(other, "UPDATE rev_1.offsets SET owner = owner WHERE partition = 0; ROLLBACK");
                batchAborted = true;
            }
            catch (PostgresException e) when (e.SqlState == PostgresErrorCodes.DeadlockDetected)
            {
                // PostgreSQL aborted the test's transaction this time.
            }
        }
        _deadlocks = await run.Database.ValueAsync<long>(
            "SELECT deadlocks FROM pg_stat_database WHERE datname = current_database()"
        );
    }

    public override Task CheckAsync(FaultRun run, Findings findings)
    {
        findings.Expect(
            _deadlocks > 0 || run.Processors.Find("deadlock detected") is not null,
            "there was no deadlock"
        );
        return Task.CompletedTask;
    }

    static async Task RunAsync(NpgsqlConnection connection, string sql)
    {
        await using var command = new NpgsqlCommand(sql, connection);
        await command.ExecuteNonQueryAsync();
    }
}

/// <summary>Every transaction fails with a serialization failure, so the server is up but no write succeeds.</summary>
sealed class EveryCommitFails() : Fault("100 % transient failure of the store", 22)
{
    public override TimeSpan MinDuration => TimeSpan.FromSeconds(6);

    public override IReadOnlyList<FaultSignal> Signals => FaultSignal.Fails("postgres");

    public override Task InjectAsync(FaultRun run) => FenceLog.FailCommitsAsync(run.Database, true);

    public override Task HealAsync(FaultRun run) => FenceLog.FailCommitsAsync(run.Database, false);

    public override Task WaitForEffectsAsync(FaultRun run) => OpenedBreaker.WaitAsync(run);
}
