using Pipeline.Ingest.Backlog;

namespace Pipeline.Ingest.Events;

/// <summary>Reserves partition capacity for each event of a batch. Used only if the topic has a size limit.</summary>
/// <param name="timeout">The total time that the batch may wait for the broker to acknowledge earlier records.</param>
sealed class BatchReservations(TopicCapacity capacity, EventBatch batch, BatchHeaders headers, TimeSpan timeout)
{
    readonly long _deadlineMs = Environment.TickCount64 + (long)timeout.TotalMilliseconds;

    /// <returns>False if there is no capacity. The event is then marked for retry and must not be produced.</returns>
    public async ValueTask<bool> TryReserveAsync(int index)
    {
        var reservation = await ReserveAsync(index);
        batch[index].Reservation = reservation;
        if (!reservation.IsGranted)
            batch[index].Verdict = reservation == CapacityReservation.TimedOut ? Verdict.Retry : Verdict.BacklogFull;
        return reservation.IsGranted;
    }

    /// <inheritdoc cref="TopicCapacity.Complete"/>
    public void Complete(int index, int partition, long offset) =>
        capacity.Complete(batch[index].Reservation, partition, offset);

    ValueTask<CapacityReservation> ReserveAsync(int index)
    {
        Span<byte> scratch = stackalloc byte[JsonStrings.DecodedKeyBytesMax];
        return capacity.ReserveAsync(
            batch.GetRecordKey(index, scratch),
            batch.GetRecordValue(index).Length + headers.Ingest.Length(index) + (headers.Attempt?.Length ?? 0),
            TimeSpan.FromMilliseconds(Math.Max(0, _deadlineMs - Environment.TickCount64))
        );
    }
}
