using System.Security.Cryptography;
using Pipeline.Processors.Retries;
using Pipeline.Processors.Retries.RabbitMq;
using RabbitMQ.Client;

namespace Pipeline.Processors.DeadLetters;

/// <summary>Converts any RabbitMQ message into a dead letter, even one in an unknown format. It does no I/O.</summary>
static class DeadLetterMessageReader
{
    /// <summary>The consumer name for dead letters that don't originate from a Kafka record.</summary>
    public const string Consumer = Roles.Failures;

    /// <summary>
    /// Reads a message from the dead-letter queue. A message that is still in the <c>retry</c> state was moved there by
    /// RabbitMQ, because it reached its delivery limit (see <c>x-death</c>) or was unroutable.
    /// </summary>
    public static FailedRecord Read(string queue, IReadOnlyBasicProperties properties, byte[] body, DateTimeOffset now)
    {
        if (!FailureMessage.TryRead(properties, body, out var record, out var isDeadLetter))
            return CreateUnreadable(queue, properties, body, now);
        if (isDeadLetter)
            return record!;
        if (ReachedDeliveryLimit(properties))
            // The attempt that crashed the process hasn't been counted yet.
            return record!.WithFailedAttempt(
                new FailureCause(
                    "processing",
                    FailureCause.Fatal,
                    FaultReason.KilledProcessor,
                    $"{new EventFault(FaultReason.KilledProcessor).Detail} Previous error: {record.Cause.Message}"
                ),
                now
            );
        return record! with
        {
            Cause = record.Cause with
            {
                Message = $"RabbitMQ could not route the retry to a queue. {record.Cause.Message}",
            },
        };
    }

    /// <summary>
    /// Creates a dead letter for a message in an unknown format. It is identified by a hash of the body and headers, so
    /// only identical messages are deduplicated.
    /// </summary>
    public static FailedRecord CreateUnreadable(
        string queue,
        IReadOnlyBasicProperties properties,
        byte[] body,
        DateTimeOffset now
    )
    {
        var fault = new EventFault(FaultReason.UnreadableMessage);
        var headers = GetStableHeaders(properties);
        return new FailedRecord
        {
            Source = new ConsumerPartition(Consumer, queue, ComputeDigest(headers, body), 0),
            Offset = 0,
            Tenant = Topics.DefaultTenant,
            Value = body,
            Headers = headers,
            AppendedAt = now,
            Cause = new FailureCause("receiving", FailureCause.Invalid, fault.Reason, fault.Detail),
            FirstFailedAt = now,
            LastFailedAt = now,
        };
    }

    /// <summary>
    /// Returns the string, binary, integer and Boolean headers, sorted by name. RabbitMQ's own <c>x-</c> headers are
    /// left out, because they change with each delivery.
    /// </summary>
    static IReadOnlyList<KeyValuePair<string, byte[]?>> GetStableHeaders(IReadOnlyBasicProperties properties) =>
        [
            .. from h in (properties.Headers ?? new Dictionary<string, object?>()).OrderBy(
                h => h.Key,
                StringComparer.Ordinal
            )
            where
                !h.Key.StartsWith("x-", StringComparison.Ordinal)
                && h.Value is (byte[] or string or sbyte or byte or short or ushort or int or uint or long or bool)
            select new KeyValuePair<string, byte[]?>(
                h.Key,
                h.Value as byte[] ?? Encoding.UTF8.GetBytes(Convert.ToString(h.Value, CultureInfo.InvariantCulture)!)
            ),
        ];

    static string ComputeDigest(IEnumerable<KeyValuePair<string, byte[]?>> headers, byte[] body)
    {
        using var digest = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        foreach (var part in headers.SelectMany(h => new[] { Encoding.UTF8.GetBytes(h.Key), h.Value! }).Append(body))
        {
            digest.AppendData(BitConverter.GetBytes(part.Length));
            digest.AppendData(part);
        }
        return Convert.ToHexStringLower(digest.GetHashAndReset());
    }

    /// <summary>Returns whether RabbitMQ dead-lettered the message after too many unacknowledged deliveries.</summary>
    static bool ReachedDeliveryLimit(IReadOnlyBasicProperties properties) =>
        properties.Headers?.TryGetValue("x-death", out var deaths) == true
        && deaths is IEnumerable<object?> list
        && list.OfType<IDictionary<string, object?>>()
            .Any(d =>
                d.TryGetValue("reason", out var reason)
                && reason is byte[] bytes
                && bytes.AsSpan().SequenceEqual("delivery_limit"u8)
            );
}
