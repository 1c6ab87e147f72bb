namespace Pipeline.Sinks.Postgres.Events;

/// <summary>A record that couldn't be processed, with the cause and everything that is needed to redrive it.</summary>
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

    /// <summary>Whether the consumer trusted the record's headers, or null if that is unknown.</summary>
    public bool? HeadersTrusted { get; init; }

    /// <summary>
    /// The dead letter that this record was redriven from. If that dead letter is open or discarded, its attempt count
    /// is incremented and no new row is inserted.
    /// </summary>
    public RedriveHeader? RedrivenFrom { get; init; }

    /// <summary>The record's append time or, for a redriven event, the time when it was first received.</summary>
    public required long LoggedAtUs { get; set; }

    /// <summary>A more specific error message than the fault's default, if there is one.</summary>
    public string? Message { get; init; }

    /// <summary>A key that groups dead letters by cause, so that an operator sees one line per cause.</summary>
    public string Fingerprint
    {
        get => field ?? (Fault.Field is null ? Fault.Code : $"{Fault.Code}:{Fault.Field}");
        init;
    }

    /// <summary>The time of the failure. If null, the time of the insert is used.</summary>
    public DateTimeOffset? FailedFirst { get; init; }

    /// <inheritdoc cref="FailedFirst"/>
    public DateTimeOffset? FailedLast { get; init; }

    /// <summary>Whether a tombstone covers the record. If so, it is counted as dropped and isn't stored.</summary>
    public bool IsErased { get; set; }

    /// <summary>Whether the record is from a mapped topic, and so has no known format.</summary>
    public bool IsMapped { get; init; }

    /// <summary>The traffic rule that dead-lettered the event, or null if there was another cause.</summary>
    public int? RuleId { get; init; }

    public int Attempts { get; init; } = 1;
    public string? Algorithm { get; init; }
    public string? AlgorithmVersion { get; init; }
}
