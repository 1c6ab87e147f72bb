using Pipeline.Faults.Harness;
using Pipeline.Faults.Requests;
using Pipeline.Support;

namespace Pipeline.Faults.Catalogue;

/// <summary>
/// Adds analysis jobs to the event load, through Ingest and through the topic. They are short, long, invalid,
/// cancelled, resent or conflicting. Whatever fails, each accepted job reaches exactly one final state (<see
/// cref="JobChecks"/>), and RabbitMQ's queues are eventually empty.
/// </summary>
abstract class JobFault(string name, int usualSeconds) : Fault($"requests: {name}", usualSeconds)
{
    /// <summary>A threshold between the estimated run times of a sum and of a median of 100 values.</summary>
    protected const string MediansAreLong = "00:00:00.0000102";

    protected const string Consumer = "analysis";

    public override Need Needs => Need.Rabbit;

    public override LoadShape FaultLoad => new() { BatchesPerSecond = 3, DirectPerSecond = 60 };

    public override RequestShape? Requests => new();

    public override (string, string)[] ProcessorsSettings =>
        [
            ("Pipeline__RabbitMq__RetryDelays__0", "00:00:00.300"),
            ("Pipeline__RabbitMq__RetryDelays__1", "00:00:01"),
            ("Pipeline__RabbitMq__PublishTimeout", "00:00:03"),
            ("Pipeline__Analysis__LongFrom", MediansAreLong),
        ];
}

sealed class BrokerKilledWithJobs() : JobFault("broker killed and restarted", 45)
{
    public override TimeSpan MinDuration => TimeSpan.FromSeconds(4);

    public override IReadOnlyList<FaultSignal> Signals =>
        [
            .. FaultSignal.Down(FaultSignal.Processors, "kafka"),
            .. FaultSignal.Down(FaultSignal.Ingest, "kafka"),
            FaultSignal.Increases(FaultSignal.Ingest, "pipeline_ingest_client_errors_total"),
        ];

    public override Task InjectAsync(FaultRun run) => run.Kafka.Broker.KillAsync(1);

    public override Task HealAsync(FaultRun run) => run.Kafka.Broker.EnsureRunningAsync(1);
}

/// <summary>
/// The broker appends records, but its acknowledgements are lost for longer than Ingest waits. Clients are told that
/// the outcome is unknown, and the jobs' rows are removed, although the records are in the topic. Each job runs once,
/// whether or not its client resends it.
/// </summary>
sealed class BrokerAcksLostWithJobs() : JobFault("broker's acknowledgements lost", 60)
{
    /// <summary>
    /// Longer than Ingest's delivery timeout. Few records get through each time, because the Kafka client limits its
    /// in-flight requests.
    /// </summary>
    static readonly TimeSpan Outage = TimeSpan.FromSeconds(5);

    /// <summary>
    /// Events can use all of the client's in-flight requests, so that no job gets through. The outage is therefore
    /// repeated until one has.
    /// </summary>
    const int OutagesMin = 2,
        OutagesMax = 12;

    long _executed;

    public override RequestShape Requests => new() { HttpPerSecond = 25, ResendShare = 0.3 };

    public override (string, string)[] IngestSettings => [("Pipeline__Kafka__DeliveryTimeout", "00:00:03")];

    public override bool MarksOwnStart => true;

    public override TimeSpan MinDuration => TimeSpan.FromSeconds(8);

    public override IReadOnlyList<FaultSignal> Signals =>
        [.. FaultSignal.Down(FaultSignal.Processors, "kafka"), .. FaultSignal.Down(FaultSignal.Ingest, "kafka")];

    public override async Task InjectAsync(FaultRun run)
    {
        for (var i = 0; i < OutagesMin || (i < OutagesMax && await CountExecutedAsync(run) == 0); i++)
        {
            await run.Kafka.Link.DropTrafficAsync(0);
            await Task.Delay(Outage);
            await HealAsync(run);
            foreach (var host in (HostProcess[])[run.Ingest, run.Processors])
                await Until.TrueAsync("the host has reconnected to the broker", TimeSpan.FromSeconds(30), async () =>
                    (await HostSnapshot.ProbeAsync(host)).Field("dependencies.kafka.healthy") == "true"
                );
        }
        await run.Kafka.Link.DropTrafficAsync(0);
        run.MarkFaultStarted();
    }

    public override async Task HealAsync(FaultRun run)
    {
        // Otherwise, requests on an old connection would wait for the client's own timeout of one minute.
        await run.Kafka.Link.CutAsync();
        await run.Kafka.Link.ClearAsync();
        await run.Kafka.Link.ReconnectAsync();
    }

    public override async Task CheckAsync(FaultRun run, Findings findings)
    {
        var executed = await Until.TrueAsync(
            "a job with an unknown submission outcome has completed",
            TimeSpan.FromSeconds(60),
            () => CountExecutedAsync(run),
            n => n > 0
        );
        CurrentTest.Log($"{executed} jobs with an unknown submission outcome had completed by then");
    }

    /// <summary>
    /// Counts the jobs that completed while their clients had no definite response. It returns the highest count so
    /// far, because a client that resends gets such a response later.
    /// </summary>
    async Task<long> CountExecutedAsync(FaultRun run)
    {
        var ledger = run.FaultLoad.Requests!.Ledger;
        var unknown = ledger.Attempts.Read().Unknown;
        var executed = await run.Database.ValueAsync<long>(
            "SELECT count(*) FROM control.tasks WHERE request_id = ANY($1) AND state = 7",
            (object)ledger.Sent.Where(a => unknown.Contains(a.Mark)).Select(a => a.Id).ToArray()
        );
        return _executed = Math.Max(_executed, executed);
    }
}

sealed class PostgresStopsWithJobs(string name, int signal) : JobFault(name, 30)
{
    public override TimeSpan MinDuration => TimeSpan.FromSeconds(5);

    public override IReadOnlyList<FaultSignal> Signals =>
        [
            .. FaultSignal.Down(FaultSignal.Processors, "postgres"),
            .. FaultSignal.Down(FaultSignal.Ingest, "postgres"),
            .. FaultSignal.Fails("postgres", Consumer),
        ];

    public override Task InjectAsync(FaultRun run) => run.Postgres.StopAsync(signal);

    public override Task HealAsync(FaultRun run) => run.Postgres.EnsureRunningAsync();
}

/// <summary>
/// The connection breaks while a job's row is being committed: at its submission by Ingest, at its admission by the
/// consumer, and with its result. The cut alternates between after the server has received the statement, which then
/// commits without the client knowing, and before.
/// </summary>
sealed class CutInsideJobCommit() : JobFault("connection cut inside the commit of a job", 38)
{
    const float CommitSeconds = 0.4f;
    const int AttemptsMax = 10;

    /// <summary>
    /// The trigger is deferred, so it runs at COMMIT. It delays each transaction once, and records which ones
    /// committed. It skips Ingest's update of the position, whose row lock would delay the admission until it looks too
    /// old.
    /// </summary>
    const string Install = """
        ALTER TABLE faults.settings ADD COLUMN task_delay_s real NOT NULL DEFAULT 0;
        CREATE TABLE faults.task_commits (pid int NOT NULL, at timestamptz NOT NULL);
        CREATE FUNCTION faults.hold_task() RETURNS trigger LANGUAGE plpgsql AS $$
        DECLARE
            delay_s real := (SELECT task_delay_s FROM faults.settings);
        BEGIN
            IF delay_s > 0 AND current_setting('faults.held', true) IS DISTINCT FROM txid_current()::text THEN
                PERFORM set_config('faults.held', txid_current()::text, true);
                PERFORM pg_sleep(delay_s);
                INSERT INTO faults.task_commits VALUES (pg_backend_pid(), clock_timestamp());
            END IF;
            RETURN NULL;
        END $$;
        CREATE CONSTRAINT TRIGGER faults_hold_task AFTER INSERT OR UPDATE OF state ON control.tasks DEFERRABLE INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION faults.hold_task();
        """;

    const string Committing =
        "SELECT coalesce(max(pid), 0) FROM pg_stat_activity WHERE datname = current_database() AND state = 'active' AND wait_event = 'PgSleep' AND query_start > clock_timestamp() - interval '200 milliseconds' AND query LIKE $1";

    /// <summary>A LIKE pattern for each statement, and the step that it performs.</summary>
    static readonly (string Pattern, string Step)[] Statements =
    [
        ("%priority, runs, logged_at%", "admission"),
        ("%result = g.result%", "result"),
        ("%VALUES ($1, $2, $3, $4, $5, 1,%", "submission"),
    ];

    readonly HashSet<string> _committed = [];

    public override IReadOnlyList<FaultSignal> Signals =>
        [
            FaultSignal.Increases(FaultSignal.Processors, "pipeline_process_failures_total", "kind=\"postgres\""),
            FaultSignal.Failures(Consumer),
        ];

    public override Task PrepareAsync(FaultRun run) => run.Database.RowsAsync(Install, _ => 0);

    public override async Task InjectAsync(FaultRun run)
    {
        await DelayAsync(run, CommitSeconds);
        foreach (var (pattern, step) in Statements)
        {
            // On a busy machine, a cut can come too late for its commit.
            for (var attempt = 0; attempt < AttemptsMax && !_committed.Contains(step); attempt++)
                await CutDuringCommitAsync(run, pattern, step);
            // From here on, nothing that is sent reaches the server.
            await run.PostgresLink.DropTrafficAsync(300, upstream: true);
            await Task.Delay(350);
            await run.PostgresLink.CutAsync();
            await run.PostgresLink.ClearAsync();
            await run.PostgresLink.ReconnectAsync();
            await Task.Delay(run.Random.Next(1000, 2000));
        }
    }

    public override Task HealAsync(FaultRun run) => DelayAsync(run, 0);

    public override Task CheckAsync(FaultRun run, Findings findings)
    {
        findings.Expect(
            _committed.Count == Statements.Length,
            $"only these statements were committed after their connection was cut: {string.Join(", ", _committed)}"
        );
        return Task.CompletedTask;
    }

    async Task CutDuringCommitAsync(FaultRun run, string pattern, string step)
    {
        // The statement has reached the server, which commits it even if the client has disconnected.
        var pid = await Until.TrueAsync(
            $"a job's {step} is being committed",
            TimeSpan.FromSeconds(20),
            () => run.Database.ValueAsync<int>(Committing, pattern),
            p => p > 0
        );
        var before = DateTime.UtcNow;
        await run.PostgresLink.CutAsync();
        await Task.Delay(600);
        if (
            await run.Database.ValueAsync<long>(
                "SELECT count(*) FROM faults.task_commits WHERE pid = $1 AND at > $2",
                pid,
                before
            ) > 0
        )
            _committed.Add(step);
        await run.PostgresLink.ReconnectAsync();
        await Task.Delay(run.Random.Next(1000, 2000));
    }

    static Task DelayAsync(FaultRun run, float seconds) =>
        run.Database.RowsAsync("UPDATE faults.settings SET task_delay_s = $1", _ => 0, seconds);
}

/// <summary>
/// Every job is long, only one runs at a time, and hundreds are waiting in RabbitMQ's queues when it is killed.
/// </summary>
sealed class RabbitKilledWithJobs() : JobFault("RabbitMQ killed while long jobs wait", 65)
{
    const int Burst = 1000,
        WaitingMin = 250;

    /// <summary>
    /// Far fewer jobs than one slot executes on a busy machine, so that only the burst fills the queue.
    /// </summary>
    public override RequestShape Requests => new() { HttpPerSecond = 5, DirectPerSecond = 8 };

    public override bool MarksOwnStart => true;

    public override TimeSpan MinDuration => TimeSpan.FromSeconds(3);

    public override (string, string)[] ProcessorsSettings =>
        [
            .. base.ProcessorsSettings,
            ("Pipeline__Analysis__LongFrom", "00:00:00"),
            ("Pipeline__Analysis__JobsMax", "1"),
        ];

    public override IReadOnlyList<FaultSignal> Signals =>
        [.. FaultSignal.Down(FaultSignal.Processors, "rabbitmq"), .. FaultSignal.Fails("rabbitmq", Consumer)];

    public override async Task InjectAsync(FaultRun run)
    {
        var queues = new RunQueues(run, Consumer);
        run.FaultLoad.Requests!.Direct.SendMany(Burst);
        await Until.TrueAsync(
            "long jobs wait in RabbitMQ",
            TimeSpan.FromSeconds(20),
            async () => (await Task.WhenAll(queues.Jobs.Select(queues.CountAsync))).Sum(n => n),
            n => n >= WaitingMin
        );
        await run.Rabbit!.StopAsync(OwnProcess.SigKill);
        run.MarkFaultStarted();
    }

    public override Task HealAsync(FaultRun run) => run.Rabbit!.EnsureRunningAsync();
}
