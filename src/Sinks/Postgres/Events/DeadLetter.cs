using Pipeline.Contracts;
using Pipeline.Contracts.Events;

namespace Pipeline.Sinks.Postgres.Events;

/// <summary>A record that is not stored, with its cause and everything that is needed to send it again.</summary>
sealed record DeadLetter
{
    public required long Offset { get; init; }
    public required string Tenant { get; init; }
    public required EventFault Fault { get; init; }
    public string Stage { get; init; } = "processing";
    public string Kind { get; init; } = "invalid";
    public byte[]? Key { get; init; }
    public byte[]? Value { get; set; }
    public required IReadOnlyList<KeyValuePair<string, byte[]?>> Headers { get; init; }

    /// <summary>Whether what reads them believed them; null where that is not known.</summary>
    public bool? HeadersTrusted { get; init; }

    /// <summary>
    /// Which dead letter the record was made from. Where that one is still open, it gets an attempt, and this one no row.
    /// </summary>
    public RedriveHeader? Redriven { get; init; }

    /// <summary>The broker's time of the record; of a redriven event, when it was first received.</summary>
    public required long LoggedAtUs { get; set; }

    /// <summary>What the cause said, when it is more than the fault's own sentence.</summary>
    public string? Message { get; init; }

    /// <summary>
    /// Dead letters with one cause share it, so that an operator sees a thousand of a kind as one line.
    /// </summary>
    public string Fingerprint
    {
        get => field ?? (Fault.Field is null ? Fault.Code : $"{Fault.Code}:{Fault.Field}");
        init;
    }

    /// <summary>Null: when it is written.</summary>
    public DateTimeOffset? FailedFirst { get; init; }

    /// <inheritdoc cref="FailedFirst"/>
    public DateTimeOffset? FailedLast { get; init; }

    /// <summary>A tombstone covers it: it is counted as dropped, and nothing of it is kept.</summary>
    public bool IsErased { get; set; }

    /// <summary>The switch that keeps the event from being stored; null for a fault of its own.</summary>
    public int? RuleId { get; init; }

    public int Attempts { get; init; } = 1;
    public string? Algorithm { get; init; }
    public string? AlgorithmVersion { get; init; }
}
