using Pipeline.Sinks.DeadLetters;
using Pipeline.Sinks.Envelopes;

namespace Pipeline.Operations.DeadLetters;

/// <summary>
/// Gives an invalid event's dead letter the message that HTTP returns, which quotes the sent value. The message is
/// built from the record on each read and is never stored, so encrypting or erasing the record covers it too.
/// </summary>
static class DeadLetterExplainer
{
    public static StoredDeadLetter Explain(StoredDeadLetter deadLetter)
    {
        if (
            deadLetter.Value is not { } value
            || value.Length != deadLetter.ValueBytes
            || DeadLetterUser.IsUnsafeToParse(deadLetter.Reason)
        )
            return deadLetter;
        ParsedEvent parsed = default;
        var headers = deadLetter.Headers.Select(h => h.ToPair());
        var record = RecordParser.Parse(value, headers, ref parsed);
        // The timestamp's range is the only rule that is checked after parsing.
        var fault = record.Fault.Exists ? record.Fault : new EventFault(FaultReason.TimestampOutOfRange, "timestamp");
        // Keep a message that has another cause, such as a conflict or a failed redrive with a patch.
        if (deadLetter.Message != record.Message && deadLetter.Message != fault.Detail)
            return deadLetter;
        var envelope = Envelope.Open(value, headers);
        if (record.Fault.Exists && UnsupportedFormat.Detect(envelope) is not null)
            return deadLetter;
        return deadLetter with
        {
            Message = RecordParser.WithLocation(FaultDetail.OfRecord(fault, record.Event), envelope),
        };
    }
}
