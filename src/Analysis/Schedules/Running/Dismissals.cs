using System.Security.Cryptography;
using Pipeline.Sinks.Schedules;

namespace Pipeline.Analysis.Schedules.Running;

/// <param name="Last">The time of the sender's newest event.</param>
sealed record Sender(Subject Subject, DateTime Last)
{
    /// <summary>It includes the time, so a dismissal ends with the sender's next event.</summary>
    public string Digest =>
        Convert.ToBase64String(SHA256.HashData(JsonSerializer.SerializeToUtf8Bytes<object[]>([Subject, Last.Ticks])));
}

/// <summary>Which senders a schedule with <c>silent_for</c> watches.</summary>
/// <param name="WatchedSince">When the schedule was created.</param>
/// <param name="DismissedBefore">The senders whose newest event is older were dismissed together.</param>
/// <param name="Dismissed">The digests of the senders that were dismissed singly.</param>
sealed record SenderWatch(DateTime WatchedSince, DateTime? DismissedBefore = null, string[]? Dismissed = null)
{
    /// <summary>Returns the time of the oldest event that makes its sender known.</summary>
    public DateTime GetStart(Schedule schedule, DateTime due)
    {
        var start = (due < WatchedSince ? due : WatchedSince) - schedule.Input.Window;
        // Without groups, an event that stopped long ago can only be the one that the user wants to hear about.
        start = schedule.Input.Each == ScheduleFanOut.None ? start.AddDays(-90) : start;
        return DismissedBefore > start ? DismissedBefore.Value : start;
    }

    public bool IsDismissed(Sender sender) =>
        sender.Last < DismissedBefore || Dismissed is [_, ..] && Dismissed.Contains(sender.Digest);
}

/// <summary>Stores which silent senders no longer fire.</summary>
sealed class Dismissals(NpgsqlDataSource database, ScheduleStates states)
{
    const string ReadSql =
        "SELECT watched_since, dismissed_before, dismissed FROM control.schedules WHERE tenant = $1 AND name = $2";

    /// <summary>The new run replaces one in progress, which may have judged the senders already.</summary>
    static readonly string DismissSql = $"""
        UPDATE control.schedules SET {ScheduleStore.StartAgain}, due_at = date_trunc('minute', now()),
            dismissed_before = greatest(dismissed_before, $3::timestamptz), dismissed = dismissed || $4::text[]
        WHERE tenant = $1 AND name = $2
        """;

    public Task<SenderWatch?> ReadAsync(string tenant, string name, CancellationToken cancellationToken) =>
        database.Command(ReadSql, tenant, name).FirstOrDefaultAsync<SenderWatch>(cancellationToken);

    /// <summary>Dismisses senders that the latest run found silent, and runs the schedule again.</summary>
    /// <param name="sender">Null for all of them.</param>
    /// <returns>False if there is no such sender.</returns>
    public async Task<bool> DismissAsync(
        string tenant,
        string name,
        Subject? sender,
        CancellationToken cancellationToken
    )
    {
        var silent = (await states.ReadGroupsAsync(tenant, name, cancellationToken)).FindAll(group =>
            group is { Alert: not null, LastEventAt: not null } && (sender is null || group.Subject == sender)
        );
        if (silent.Max(group => group.LastEventAt) is not { } last)
            return false;
        DateTime? before = sender is null ? last.AddMicroseconds(1) : null;
        string[] digests = sender is null ? [] : [new Sender(sender, last).Digest];
        await database.Command(DismissSql, tenant, name, before, digests).RunAsync(cancellationToken);
        return true;
    }
}
