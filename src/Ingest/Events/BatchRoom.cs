using Pipeline.Contracts.Events;
using Pipeline.Ingest.Backlog;

namespace Pipeline.Ingest.Events;

/// <summary>Reserves partition capacity for each event of a batch. Used only if the topic has a size limit.</summary>
/// <param name="within">The total time that the batch may wait for the broker to acknowledge earlier records.</param>
sealed class BatchRoom(TopicRoom room, EventBatch batch, BatchHeaders headers, TimeSpan within)
{
    readonly long _lateFromMs = Environment.TickCount64 + (long)within.TotalMilliseconds;

    /// <returns>False if there is no capacity. The event is then marked for retry and must not be produced.</returns>
    public async ValueTask<bool> TakeAsync(int index)
    {
        var ticket = await AskAsync(index);
        batch[index].Room = ticket;
        if (!ticket.IsTaken)
            batch[index].Verdict = ticket == RoomTicket.Late ? Verdict.Retry : Verdict.NoRoom;
        return ticket.IsTaken;
    }

    /// <inheritdoc cref="TopicRoom.Settle"/>
    public void Settle(int index, int partition, long offset) => room.Settle(batch[index].Room, partition, offset);

    ValueTask<RoomTicket> AskAsync(int index)
    {
        Span<byte> scratch = stackalloc byte[JsonStrings.DecodedKeyBytesMax];
        return room.TakeAsync(
            batch.Key(index, scratch),
            batch.Outgoing(index).Length + headers.Ingest.Length(index) + (headers.Attempt?.Length ?? 0),
            TimeSpan.FromMilliseconds(Math.Max(0, _lateFromMs - Environment.TickCount64))
        );
    }
}
