using System.Diagnostics.CodeAnalysis;

namespace Pipeline.Contracts;

/// <summary>
/// The Kafka header of a redriven dead letter. Its format is <c>1;topic_id;partition;offset;derived_id</c>, encoded
/// like <see cref="IngestHeader"/>. It identifies the original record, so that the consumer can close the dead letter.
/// </summary>
/// <param name="DerivedId">
/// The id to use if the event has none. It can't be derived again, because the offset is new and the bytes may have
/// been patched. A stable id lets the consumer recognize a second redrive as a duplicate.
/// </param>
sealed record RedriveHeader(string TopicId, int Partition, long Offset, Guid DerivedId)
{
    const int FieldCount = 5,
        MaxBytes = 1024;

    /// <param name="value">
    /// The original record's bytes. They aren't parsed, because a poison record could crash the process.
    /// </param>
    /// <param name="ingest">
    /// The original record's ingest header, or null if it was missing, invalid or untrusted.
    /// </param>
    public static RedriveHeader Of(
        string topicId,
        int partition,
        long offset,
        ReadOnlySpan<byte> value,
        IngestHeader? ingest
    ) =>
        new(
            topicId,
            partition,
            offset,
            ingest?.BatchId is { } batchId
                ? EventIdentity.FromBatch(batchId, ingest.Position, TrimBomAndWhitespace(value))
                : EventIdentity.FromLog(topicId, partition, offset)
        );

    public byte[] Encode() =>
        Encoding.ASCII.GetBytes(
            string.Create(
                CultureInfo.InvariantCulture,
                $"1;{Uri.EscapeDataString(TopicId)};{Partition};{Offset};{DerivedId}"
            )
        );

    /// <summary>
    /// Parses only the exact format that <see cref="Encode"/> writes. A record with an invalid header is dead-lettered,
    /// because with a guessed id the event could be stored twice.
    /// </summary>
    public static bool TryParse(ReadOnlySpan<byte> value, [NotNullWhen(true)] out RedriveHeader? header)
    {
        header = null;
        if (value.Length > MaxBytes || !Ascii.IsValid(value))
            return false;
        if (
            Encoding.ASCII.GetString(value).Split(';', FieldCount + 1)
                is not ["1", var topicId, var partitionText, var offsetText, var idText]
            || topicId.Length == 0
            || !int.TryParse(partitionText, NumberStyles.None, CultureInfo.InvariantCulture, out var partitionNumber)
            || !long.TryParse(offsetText, NumberStyles.None, CultureInfo.InvariantCulture, out var offset)
            || !Guid.TryParseExact(idText, "D", out var derivedId)
        )
            return false;
        var parsed = new RedriveHeader(Uri.UnescapeDataString(topicId), partitionNumber, offset, derivedId);
        if (!value.SequenceEqual(parsed.Encode()))
            return false;
        header = parsed;
        return true;
    }

    /// <summary>Returns only the JSON object, from which the original id was derived.</summary>
    static ReadOnlySpan<byte> TrimBomAndWhitespace(ReadOnlySpan<byte> value) =>
        (value.StartsWith("\uFEFF"u8) ? value["\uFEFF"u8.Length..] : value).Trim(" \t\r\n"u8);
}
