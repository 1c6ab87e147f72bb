using RabbitMQ.Client;
using RabbitMQ.Client.Exceptions;

namespace Pipeline.Processors.Retries.RabbitMq;

/// <summary>
/// Declares the exchanges and quorum queues for retries, long jobs and dead letters. A full queue rejects publishes
/// instead of dropping messages. Dead-lettering is at-least-once, because RabbitMQ's default (at-most-once) lost 100 of
/// 100 confirmed messages in a test with a missing dead-letter target.
/// </summary>
/// <remarks>
/// <para>
/// A failed record is published to the fanout exchange <c>pipeline.retry.MS</c>, whose queue has that time to live. It
/// then moves to the direct exchange <c>pipeline.work</c>, which routes it to its consumer's queue. Long jobs go
/// through the direct exchange <c>pipeline.jobs</c> to the queues <c>pipeline.jobs.high</c>, <c>.normal</c> and
/// <c>.low</c>. The routing key is the consumer's name, or the priority of a long job.
/// </para>
/// <para>
/// The topic exchange <c>dead-letters</c> is the alternate exchange of <c>pipeline.work</c>, because an at-least-once
/// queue stalls when 32 of its messages can't be routed. The dead-letter queue and the job queues have a delivery limit
/// of 2,000,000,000, because RabbitMQ 4 defaults to 20.
/// </para>
/// <para>
/// The publisher declares all queues on each new connection, and receivers do so before they receive. A deleted queue
/// is therefore back within seconds, but without its messages.
/// </para>
/// </remarks>
sealed class RabbitMqTopology(
    RabbitMqOptions options,
    IEnumerable<RetryQueueRegistration> consumers,
    IEnumerable<JobQueue> jobQueues
)
{
    readonly TaskCompletionSource _declared = new(TaskCreationOptions.RunContinuationsAsynchronously);
    readonly IReadOnlyList<string> _consumers = [.. consumers.Select(c => c.Consumer)];
    readonly IReadOnlyList<JobQueue> _jobQueues = [.. jobQueues];

    /// <summary>
    /// Effectively disables the delivery limit, which RabbitMQ 4 sets by default and which would drop messages from the
    /// dead-letter queue. A lower limit in a policy still applies, and clients can't read policies. See
    /// <see cref="QueueSubscription.RepublishesRedeliveries"/>.
    /// </summary>
    const int NoDeliveryLimit = 2_000_000_000;

    /// <summary>Completes when all exchanges and queues have been declared for the first time.</summary>
    public Task Declared => _declared.Task;

    public RabbitMqNames Names { get; } = new(options.Prefix);

    /// <summary>Creates missing exchanges and queues, and checks existing ones without changing them.</summary>
    /// <exception cref="TopologyMismatchException">An exchange or queue exists with other settings.</exception>
    public async Task DeclareAsync(IConnection connection, CancellationToken cancellationToken)
    {
        await using var channel = await connection.CreateChannelAsync(cancellationToken: cancellationToken);
        await DeclareExchangeAsync(channel, Names.DeadLetters, ExchangeType.Topic, null, cancellationToken);
        await DeclareQueueAsync(
            channel,
            Names.DeadLetters,
            new() { ["x-delivery-limit"] = NoDeliveryLimit },
            cancellationToken
        );
        await channel.QueueBindAsync(Names.DeadLetters, Names.DeadLetters, "#", cancellationToken: cancellationToken);
        // Unroutable messages would stall a retry queue for all consumers, so the alternate exchange turns them into
        // dead letters.
        await DeclareExchangeAsync(
            channel,
            Names.WorkExchange,
            ExchangeType.Direct,
            new() { ["alternate-exchange"] = Names.DeadLetters },
            cancellationToken
        );
        foreach (var consumer in _consumers)
        {
            await DeclareQueueAsync(
                channel,
                Names.WorkQueue(consumer),
                CreateDeadLetterArguments(Names.DeadLetters),
                cancellationToken
            );
            await channel.QueueBindAsync(
                Names.WorkQueue(consumer),
                Names.WorkExchange,
                consumer,
                cancellationToken: cancellationToken
            );
            var isolationArguments = CreateDeadLetterArguments(Names.DeadLetters);
            isolationArguments["x-dead-letter-routing-key"] = consumer;
            await DeclareQueueAsync(channel, Names.IsolationQueue(consumer), isolationArguments, cancellationToken);
            await channel.QueueBindAsync(
                Names.IsolationQueue(consumer),
                Names.WorkExchange,
                RabbitMqNames.IsolationRoutingKey(consumer),
                cancellationToken: cancellationToken
            );
        }
        if (_jobQueues.Count > 0)
            await DeclareExchangeAsync(channel, Names.JobsExchange, ExchangeType.Direct, null, cancellationToken);
        foreach (var (queue, consumer) in _jobQueues)
        {
            // Job queues have no delivery limit, because a crash also raises the delivery count of prefetched jobs that
            // haven't started. Crashes are tracked in the job's PostgreSQL row instead.
            var arguments = CreateDeadLetterArguments(Names.DeadLetters);
            arguments["x-delivery-limit"] = NoDeliveryLimit;
            arguments["x-dead-letter-routing-key"] = consumer;
            await DeclareQueueAsync(channel, Names.JobQueue(queue), arguments, cancellationToken);
            await channel.QueueBindAsync(
                Names.JobQueue(queue),
                Names.JobsExchange,
                queue,
                cancellationToken: cancellationToken
            );
        }
        foreach (var delay in options.Delays.Distinct())
        {
            var name = Names.RetryQueue(delay);
            var arguments = CreateDeadLetterArguments(Names.WorkExchange);
            arguments["x-message-ttl"] = (long)delay.TotalMilliseconds;
            await DeclareExchangeAsync(channel, name, ExchangeType.Fanout, null, cancellationToken);
            await DeclareQueueAsync(channel, name, arguments, cancellationToken);
            await channel.QueueBindAsync(name, name, "", cancellationToken: cancellationToken);
        }
        _declared.TrySetResult();
    }

    /// <summary>Returns the number of messages that are waiting in each queue.</summary>
    /// <exception cref="OperationInterruptedException">A queue is missing; the channel is closed.</exception>
    public async Task<IReadOnlyDictionary<string, long>> CountMessagesAsync(
        IChannel channel,
        CancellationToken cancellationToken
    )
    {
        var counts = new Dictionary<string, long>();
        foreach (
            var queue in (IEnumerable<string>)
                [
                    Names.DeadLetters,
                    .. _consumers.SelectMany(c => new[] { Names.WorkQueue(c), Names.IsolationQueue(c) }),
                    .. _jobQueues.Select(j => Names.JobQueue(j.Name)),
                    .. options.Delays.Distinct().Select(Names.RetryQueue),
                ]
        )
            counts[queue] = (await channel.QueueDeclarePassiveAsync(queue, cancellationToken)).MessageCount;
        return counts;
    }

    /// <summary>
    /// Returns the queue arguments for dead-lettering. They set no routing key, so messages are still routed by their
    /// consumer's name.
    /// </summary>
    Dictionary<string, object?> CreateDeadLetterArguments(string exchange) =>
        new()
        {
            ["x-dead-letter-exchange"] = exchange,
            ["x-dead-letter-strategy"] = "at-least-once",
            ["x-delivery-limit"] = options.DeliveryLimit,
        };

    static async Task DeclareQueueAsync(
        IChannel channel,
        string name,
        Dictionary<string, object?> arguments,
        CancellationToken cancellationToken
    )
    {
        arguments["x-queue-type"] = "quorum";
        arguments["x-overflow"] = "reject-publish";
        try
        {
            await channel.QueueDeclareAsync(
                name,
                durable: true,
                exclusive: false,
                autoDelete: false,
                arguments,
                cancellationToken: cancellationToken
            );
        }
        catch (OperationInterruptedException e)
            when (e.ShutdownReason?.ReplyCode is Constants.PreconditionFailed or Constants.ResourceLocked)
        {
            throw CreateMismatchException(
                "queue",
                name,
                e,
                string.Join(
                    ", ",
                    arguments.OrderBy(a => a.Key, StringComparer.Ordinal).Select(a => $"{a.Key}={a.Value}")
                ),
                $"rabbitmqctl delete_queue {name}"
            );
        }
    }

    static async Task DeclareExchangeAsync(
        IChannel channel,
        string name,
        string type,
        Dictionary<string, object?>? arguments,
        CancellationToken cancellationToken
    )
    {
        try
        {
            await channel.ExchangeDeclareAsync(
                name,
                type,
                durable: true,
                autoDelete: false,
                arguments,
                cancellationToken: cancellationToken
            );
        }
        catch (OperationInterruptedException e) when (e.ShutdownReason?.ReplyCode == Constants.PreconditionFailed)
        {
            throw CreateMismatchException("exchange", name, e, $"type {type}", "rabbitmqadmin delete exchange");
        }
    }

    /// <summary>Builds the error from the server's reply, which names the requested and the existing value.</summary>
    static TopologyMismatchException CreateMismatchException(
        string kind,
        string name,
        OperationInterruptedException e,
        string requiredSettings,
        string deleteCommand
    ) =>
        new(
            $"The RabbitMQ {kind} {name} already exists with other settings than this configuration needs ({requiredSettings}): {e.ShutdownReason!.ReplyText} "
                + $"('received' is the needed value, 'current' the existing one). Nothing was changed. Move its messages elsewhere and delete it ({deleteCommand}), or set Pipeline:RabbitMq:Prefix. Then restart the host.",
            e
        );
}

/// <summary>Registers a consumer whose work queue and isolation queue must be declared.</summary>
sealed record RetryQueueRegistration(string Consumer);

/// <summary>Registers a queue in which a consumer's long jobs wait to run.</summary>
sealed record JobQueue(string Name, string Consumer);
