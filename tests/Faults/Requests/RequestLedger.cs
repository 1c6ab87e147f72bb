using System.Collections.Concurrent;
using Pipeline.Faults.Harness;

namespace Pipeline.Faults.Requests;

/// <summary>The response to a request to cancel a job.</summary>
enum CancelResponse
{
    /// <summary>200: the job must stay cancelled.</summary>
    Cancelled,

    /// <summary>409: the job had already finished.</summary>
    TooLate,

    /// <summary>404, although the job was accepted.</summary>
    Missing,

    /// <summary>No response, or a 503.</summary>
    Unknown,
}

/// <summary>Every job that was sent, and every response that its client got.</summary>
sealed class RequestLedger
{
    readonly ConcurrentDictionary<Guid, SentJob> _sent = new();
    readonly ConcurrentQueue<(Guid Mark, CancelResponse Outcome)> _cancels = new();

    public Ledger Attempts { get; } = new();

    public IReadOnlyCollection<SentJob> Sent => [.. _sent.Values];

    public ILookup<Guid, CancelResponse> Cancels => _cancels.ToLookup(c => c.Mark, c => c.Outcome);

    /// <summary>Registers a job before it is first sent.</summary>
    public SentJob Register(SentJob job) => _sent[job.Mark] = job;

    public void Cancel(SentJob job, CancelResponse outcome) => _cancels.Enqueue((job.Mark, outcome));

    /// <summary>The ids of the jobs that must finish, because they were accepted at least once.</summary>
    public string[] AcceptedIds => [.. Attempts.Read().Accepted.Select(m => _sent[m].Id).Distinct()];
}
