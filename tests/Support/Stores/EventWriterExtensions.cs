using Pipeline.Sinks.Postgres.Events;

namespace Pipeline.Support;

static class EventWriterExtensions
{
    /// <summary>Stores one partition's batch, as a round of one does.</summary>
    public static async Task<BatchOutcome> WriteAsync(
        this EventWriter writer,
        EventBatch batch,
        CancellationToken cancellationToken
    ) => (await EventWriter.WriteAsync([(writer, batch)], isShared: false, cancellationToken))[0];
}
