using System.Buffers;
using Pipeline.Features.People.Names;
using Pipeline.Hosting.Privacy;
using Pipeline.Ingest.Events;

namespace Pipeline.Ingest.Privacy;

/// <summary>
/// Applies the privacy rules before events leave this process. Each event is redacted only once, so the rules aren't
/// applied again to pending batches or redriven dead letters.
/// </summary>
sealed class EventPrivacy(PrivacyRules rules, IngestMetrics metrics) : INameFilter
{
    /// <summary>Events are items of an array in the batch object.</summary>
    const int EventDepth = 2;

    public bool IsEnabled => rules.IsEnabled;

    /// <summary>
    /// Sets the redacted key and value of each event. This includes events that the client must retry, because the
    /// batch's digest must not depend on how many of its events are accepted.
    /// </summary>
    /// <param name="recordMetrics">False for a validation pass, so that redactions aren't counted twice.</param>
    /// <param name="keepsPseudonyms">True only for an imported batch whose user ids were read from storage.</param>
    public void Apply(EventBatch batch, string tenant, bool recordMetrics = true, bool keepsPseudonyms = false)
    {
        if (!IsEnabled)
            return;
        var redactor = rules.CreateRedactor(tenant, keepsPseudonyms);
        Span<byte> scratch = stackalloc byte[JsonStrings.DecodedKeyBytesMax];
        for (var i = 0; i < batch.Count; i++)
        {
            ref var slot = ref batch[i];
            if (slot.Fault is { Exists: true, Reason: not FaultReason.TimestampOutOfRange })
                continue;
            slot.RedactedValue = redactor.Write(batch.GetOriginalBytes(i));
            slot.RedactedKey = Encoding.UTF8.GetBytes(
                redactor.GetPseudonym(Encoding.UTF8.GetString(batch.GetUserId(i, scratch)))
            );
            // Redaction can make an event longer, and the processors would reject an oversized event.
            if (slot.RedactedValue.Length > EventLimits.EventBytesMax)
                (slot.Fault, slot.Verdict) = (new EventFault(FaultReason.TooLarge), Verdict.Rejected);
        }
        batch.ComputeRedactedDigest();
        if (recordMetrics)
            metrics.RecordRedactions(redactor.Removed);
    }

    /// <summary>Applies the rules to the JSON of an imported batch.</summary>
    public ReadOnlyMemory<byte> Redact(string tenant, ReadOnlyMemory<byte> batch)
    {
        if (!IsEnabled)
            return batch;
        var redactor = rules.CreateRedactor(tenant);
        var output = new ArrayBufferWriter<byte>(batch.Length);
        var text = batch.Span;
        var end = 0;
        var reader = new Utf8JsonReader(text, EventParser.ReaderOptions);
        while (reader.Read())
            if (reader is { TokenType: JsonTokenType.StartObject, CurrentDepth: EventDepth })
            {
                output.Write(text[end..(int)reader.TokenStartIndex]);
                var start = (int)reader.TokenStartIndex;
                reader.Skip();
                end = (int)reader.BytesConsumed;
                output.Write(redactor.Write(text[start..end]));
            }
        output.Write(text[end..]);
        metrics.RecordRedactions(redactor.Removed);
        return output.WrittenMemory;
    }

    public List<NamedId> Filter(IEnumerable<NamedId> names)
    {
        List<NamedId> all = [.. names];
        if (rules.Pseudonyms.IsEnabled)
            // Keep entries with a null name, because they only delete the stored name.
            metrics.RecordRedactions(
                new RedactionCounts { Names = all.RemoveAll(n => n is { Kind: NamedKind.User, Name: not null }) }
            );
        return all;
    }
}
