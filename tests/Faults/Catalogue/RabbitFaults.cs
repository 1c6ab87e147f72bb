using Pipeline.Faults.Harness;
using Pipeline.Support;
using RabbitMQ.Client;
using RabbitMQ.Client.Exceptions;

namespace Pipeline.Faults.Catalogue;

/// <summary>
/// RabbitMQ carries the dead letters of events-postgres, which are already in PostgreSQL, and the retries of a test
/// processor whose records specify how they fail. Whatever happens to RabbitMQ, events-postgres isn't blocked, and each
/// record of the test processor succeeds or becomes a dead letter. Eventually, every queue is empty and every dead
/// letter is published.
/// </summary>
abstract class RabbitFault(string name, int usualSeconds) : Fault(name, usualSeconds)
{
    static readonly TimeSpan SettledWithin = TimeSpan.FromSeconds(60);

    public override Need Needs => Need.Rabbit;

    public override string ProcessorsHost => "FailingProcessor";

    /// <summary>A tenth of the records fail. Most of them fail once or twice, and some fail permanently.</summary>
    public override LoadShape FaultLoad =>
        new()
        {
            BatchesPerSecond = 4,
            DirectPerSecond = 120,
            FailShare = 0.1,
            InvalidShare = 0.03,
        };

    public override (string, string)[] ProcessorsSettings =>
        [
            ("PIPELINE_FAILING", "1"),
            ("Pipeline__RabbitMq__RetryDelays__0", "00:00:00.300"),
            ("Pipeline__RabbitMq__RetryDelays__1", "00:00:01"),
            ("Pipeline__RabbitMq__AttemptsMax", "3"),
            ("Pipeline__RabbitMq__PublishTimeout", "00:00:03"),
        ];

    /// <summary>
    /// Whether events-postgres may be delayed. That is true if the process itself fails, but not if RabbitMQ does.
    /// </summary>
    protected virtual bool BlocksEvents => false;

    protected static FaultSignal Rabbit(string state) =>
        FaultSignal.Health(FaultSignal.Processors, "dependencies.rabbitmq.healthy", state);

    public override Task WaitForEffectsAsync(FaultRun run) =>
        BlocksEvents ? Task.CompletedTask : FenceLog.WaitForNewEventsAsync(run);

    public override async Task CheckAsync(FaultRun run, Findings findings)
    {
        if (!BlocksEvents)
            await FenceLog.CheckNotBlockedAsync(run, findings, run.HealingAtUtc);
        await WaitUntilSettledAsync(run);
        var unpublished = await run.Database.ValueAsync<long>(
            "SELECT count(*) FROM rev_1.dead_letters WHERE published_at IS NULL"
        );
        findings.Expect(unpublished == 0, $"{unpublished} dead letters were not published");
    }

    protected static async Task WaitUntilSettledAsync(FaultRun run)
    {
        foreach (var (partition, end) in await run.EndOffsetsAsync())
            await Until.TrueAsync(
                $"each record of partition {partition} has succeeded or become a dead letter of the test processor",
                SettledWithin,
                async () =>
                    // The test processor creates its table when it starts.
                    !await run.Database.ValueAsync<bool>("SELECT to_regclass('failing.successes') IS NOT NULL")
                        ? end
                        : await run.Database.ValueAsync<long>(
                            """
                            SELECT count(*) FROM generate_series(0, $1 - 1) AS o ("offset") WHERE NOT EXISTS (SELECT 1 FROM failing.successes s WHERE s.partition = $2 AND s."offset" = o."offset")
                                AND NOT EXISTS (SELECT 1 FROM control.dead_letters d WHERE d.consumer = 'failing' AND d.partition = $2 AND d."offset" = o."offset")
                            """,
                            end,
                            partition
                        ),
                missing => missing == 0
            );
        var queues = new RunQueues(run);
        await queues.WaitUntilEmptyAsync(SettledWithin);
    }
}

sealed class RabbitStops(string name, int signal) : RabbitFault(name, 40)
{
    public override TimeSpan MinDuration => TimeSpan.FromSeconds(3);

    public override IReadOnlyList<FaultSignal> Signals =>
        [
            .. FaultSignal.Down(FaultSignal.Processors, "rabbitmq"),
            FaultSignal.Increases(FaultSignal.Processors, "pipeline_process_failures_total", "kind=\"rabbitmq\""),
        ];

    public override Task InjectAsync(FaultRun run) => run.Rabbit!.StopAsync(signal);

    public override Task HealAsync(FaultRun run) => run.Rabbit!.EnsureRunningAsync();
}

/// <summary>RabbitMQ is low on memory and blocks all publishers.</summary>
sealed class RabbitMemoryAlarm() : RabbitFault("RabbitMQ memory alarm", 35)
{
    public override TimeSpan MinDuration => TimeSpan.FromSeconds(5);

    /// <summary>The command itself takes some seconds.</summary>
    public override bool MarksOwnStart => true;

    public override IReadOnlyList<FaultSignal> Signals => [.. FaultSignal.Down(FaultSignal.Processors, "rabbitmq")];

    public override async Task InjectAsync(FaultRun run)
    {
        await run.Rabbit!.ControlAsync("set_vm_memory_high_watermark", "absolute", "1MB");
        run.MarkFaultStarted();
    }

    public override Task HealAsync(FaultRun run) => run.Rabbit!.ControlAsync("set_vm_memory_high_watermark", "0.4");
}

/// <summary>Queues are unbound under load, and then deleted while receivers are subscribed to them.</summary>
sealed class RabbitQueueDeleted() : RabbitFault("RabbitMQ queues deleted", 45)
{
    public override IReadOnlyList<FaultSignal> Signals =>
        [FaultSignal.Increases(FaultSignal.Processors, "pipeline_publish_returns_total"), .. FaultSignal.WorkRestarted];

    public override bool MarksOwnStart => true;

    public override async Task InjectAsync(FaultRun run)
    {
        var queues = new RunQueues(run);
        await queues.UnbindUntilReturnedAsync(queues.DeadLetters, "#");
        await queues.BindAsync(queues.WorkQueue, queues.Work, "failing");
        await queues.BindAsync(queues.DeadLetters, queues.DeadLetters, "#");

        // Deleting a queue destroys its messages. Under load, a count of zero doesn't prove that there are none: it
        // omits unacknowledged messages, and the processors restore the bindings at any time.
        await run.FaultLoad.StopAsync(TimeSpan.FromSeconds(30));
        await WaitUntilSettledAsync(run);
        var restarts = await CountRestartsAsync();
        run.MarkFaultStarted();
        await queues.DeleteAsync(queues.WorkQueue);
        await queues.DeleteAsync(queues.DeadLetters);
        await run.RestartLoadAsync();
        await Until.TrueAsync("the receiver restarts", FaultRun.Deadline, CountRestartsAsync, n => n > restarts);

        async Task<double> CountRestartsAsync() =>
            (await HostSnapshot.ProbeAsync(run.Processors)).Metric(
                "pipeline_failures_work_restarts_total",
                $"work=\"{queues.WorkQueue}\""
            );
    }
}

/// <summary>An exchange is no longer bound to a queue, so messages that are published to it are returned.</summary>
sealed class RabbitTargetMissing() : RabbitFault("RabbitMQ target queue missing", 30)
{
    public override TimeSpan MinDuration => TimeSpan.FromSeconds(4);

    public override IReadOnlyList<FaultSignal> Signals =>
        [
            FaultSignal.Increases(FaultSignal.Processors, "pipeline_publish_returns_total"),
            FaultSignal.Failures("failing"),
        ];

    public override bool MarksOwnStart => true;

    public override async Task InjectAsync(FaultRun run)
    {
        var queues = new RunQueues(run);
        await queues.UnbindUntilReturnedAsync(queues.FirstRetry, "");
        run.MarkFaultStarted();
    }

    public override async Task HealAsync(FaultRun run)
    {
        var queues = new RunQueues(run);
        await queues.BindAsync(queues.WorkQueue, queues.Work, "failing");
        await queues.BindAsync(queues.FirstRetry, queues.FirstRetry, "");
    }
}

/// <summary>
/// The process is killed between a publish and its confirm, or between the confirm and the next step.
/// </summary>
sealed class KilledAtHandOver(string name, string point) : RabbitFault(name, 35)
{
    protected override bool BlocksEvents => true;

    public override bool MarksOwnStart => true;

    public override IReadOnlyList<FaultSignal> Signals => [FaultSignal.Unresponsive(FaultSignal.Processors)];

    public override async Task InjectAsync(FaultRun run)
    {
        var first = run.Processors;
        var armed = run.LaunchProcessors(("PIPELINE_ARMED", $"{point}:KILL:{run.Random.Next(2, 8)}"));
        await armed.WaitUntilListeningAsync();
        await first.StopAsync(FaultRun.Deadline);
        if (await armed.WaitForExitAsync(FaultRun.Deadline) != 128 + HostProcess.SigKill)
            throw new InvalidOperationException($"the armed processor exited without SIGKILL:\n{armed.Tail(20)}");
        run.MarkFaultStarted();
    }

    public override Task HealAsync(FaultRun run) => run.StartProcessorsAsync();
}

/// <summary>
/// A processor fails every attempt of every record. Each record passes through the retry queues and becomes a dead
/// letter. events-postgres is unaffected.
/// </summary>
sealed class EveryRecordFails() : RabbitFault("100 % transient failure of a processor", 40)
{
    public override LoadShape FaultLoad =>
        base.FaultLoad with
        {
            BatchesPerSecond = 2,
            DirectPerSecond = 60,
            FailShare = 1,
            FailsPermanently = true,
        };

    public override TimeSpan MinDuration => TimeSpan.FromSeconds(6);

    public override IReadOnlyList<FaultSignal> Signals =>
        [
            FaultSignal.Increases(FaultSignal.Processors, "pipeline_publish_hand_overs_total", "outcome=\"retry\""),
            FaultSignal.Increases(FaultSignal.Processors, "pipeline_receive_dead_letters_total"),
            FaultSignal.Counted("failing", "handed_over"),
        ];

    public override Task InjectAsync(FaultRun run) => Task.CompletedTask;
}

/// <summary>Inspects and breaks the RabbitMQ queues of one run.</summary>
/// <param name="consumer">The consumer whose retries the queues carry.</param>
sealed class RunQueues(FaultRun run, string consumer = "failing")
{
    public string Work => $"{run.RabbitPrefix}pipeline.work";
    public string WorkQueue => $"{Work}.{consumer}";

    /// <summary>The queues of long jobs. Only the analysis consumer has them.</summary>
    public IReadOnlyList<string> Jobs =>
        consumer == "analysis"
            ? [.. new[] { "high", "normal", "low" }.Select(p => $"{run.RabbitPrefix}pipeline.jobs.{p}")]
            : [];

    public string FirstRetry => $"{run.RabbitPrefix}pipeline.retry.300";
    public string SecondRetry => $"{run.RabbitPrefix}pipeline.retry.1000";
    public string DeadLetters => $"{run.RabbitPrefix}dead-letters";

    /// <summary>Waits until every queue exists and has been empty on more than 20 consecutive polls.</summary>
    public async Task WaitUntilEmptyAsync(TimeSpan usualTime)
    {
        await using var connection = await run.Rabbit!.ConnectAsync();
        var emptyPolls = 0;
        await Until.TrueAsync(
            "every queue is empty and every dead letter is published",
            usualTime,
            async () =>
            {
                var waiting = await DescribePendingAsync(connection);
                emptyPolls = waiting == "" ? emptyPolls + 1 : 0;
                return waiting;
            },
            _ => emptyPolls > 20
        );
    }

    async Task<string> DescribePendingAsync(IConnection connection)
    {
        try
        {
            await using var channel = await connection.CreateChannelAsync();
            var waiting = new List<string>();
            foreach (
                var queue in (string[])[WorkQueue, $"{WorkQueue}.alone", FirstRetry, SecondRetry, DeadLetters, .. Jobs]
            )
            {
                var messages = (await channel.QueueDeclarePassiveAsync(queue)).MessageCount;
                if (messages > 0)
                    waiting.Add($"{queue}: {messages}");
            }
            var unpublished = await run.Database.ValueAsync<long>(
                "SELECT count(*) FROM rev_1.dead_letters WHERE published_at IS NULL"
            );
            if (unpublished > 0)
                waiting.Add($"{unpublished} unpublished");
            return string.Join(", ", waiting);
        }
        catch (OperationInterruptedException e)
        {
            return e.Message;
        }
    }

    public Task DeleteAsync(string queue) => WithChannelAsync(channel => channel.QueueDeleteAsync(queue));

    public async Task<uint> CountAsync(string queue)
    {
        uint count = 0;
        await WithChannelAsync(async channel => count = (await channel.QueueDeclarePassiveAsync(queue)).MessageCount);
        return count;
    }

    /// <summary>
    /// Unbinds this queue and the work queue. It repeats that, because any reconnect of the processors restores them.
    /// </summary>
    public Task UnbindUntilReturnedAsync(string queue, string key) =>
        Until.TrueAsync("a message is returned", FaultRun.Deadline, async () =>
        {
            if ((await HostSnapshot.ProbeAsync(run.Processors)).Metric("pipeline_publish_returns_total") > 0)
                return true;
            await UnbindAsync(queue, queue, key);
            await UnbindAsync(WorkQueue, Work, consumer);
            return false;
        });

    Task UnbindAsync(string queue, string exchange, string key) =>
        WithChannelAsync(channel => channel.QueueUnbindAsync(queue, exchange, key));

    public Task BindAsync(string queue, string exchange, string key) =>
        WithChannelAsync(channel => channel.QueueBindAsync(queue, exchange, key));

    async Task WithChannelAsync(Func<IChannel, Task> use)
    {
        await using var connection = await run.Rabbit!.ConnectAsync();
        await using var channel = await connection.CreateChannelAsync();
        await use(channel);
    }
}
