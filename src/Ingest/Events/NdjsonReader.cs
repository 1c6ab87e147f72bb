namespace Pipeline.Ingest.Events;

/// <summary>
/// Parses an NDJSON batch, which has one event per line. The batch-level fields <c>batch_id</c>, <c>sent_at</c>,
/// <c>tool</c> and <c>version</c> come from the query string.
/// </summary>
static class NdjsonReader
{
    public static Problem? Read(EventBatch batch, IQueryCollection query)
    {
        var body = batch.Body;
        if (body.IsEmpty)
            return new Problem(400, "empty_body", "The body is empty.");
        if (query.TryGetValue("batch_id", out var id) && id.ToString() is { Length: > 0 } batchId)
            batch.BatchId = batchId;
        else
            batch.DeriveId();
        if (id.Count > 1 || !IdRules.IsValid(batch.BatchId!))
            return new Problem(400, "invalid_batch_id", BatchFields.InvalidBatchIdDetail);
        batch.SentAtUs = BatchFields.ParseTimeUs(
            QueryTime.RestorePlusSign(query["sent_at"].ToString()),
            "sent_at",
            batch.Warnings
        );
        batch.Tool = ReadOptionalParameter(batch, query, "tool");
        batch.Version = ReadOptionalParameter(batch, query, "version");
        return ReadLines(batch, body);
    }

    static string? ReadOptionalParameter(EventBatch batch, IQueryCollection query, string name)
    {
        var text = query[name].ToString();
        if (text.Length == 0 || IdRules.IsValid(text))
            return text.Length == 0 ? null : text;
        batch.Warnings.AddBatchLevel(NoteCodes.LeftOut, name, text, null);
        return null;
    }

    static Problem? ReadLines(EventBatch batch, ReadOnlySpan<byte> body)
    {
        var parsed = default(ParsedEvent);
        // Classic Mac OS files end their lines with a carriage return only.
        var lineEnd = body.Contains((byte)'\n') ? (byte)'\n' : (byte)'\r';
        for (var start = 0; start < body.Length; )
        {
            var length = body[start..].IndexOf(lineEnd);
            var end = length < 0 ? body.Length : start + length;
            var line = body[start..end].TrimEnd((byte)'\r');
            if (!line.Trim(" \t"u8).IsEmpty)
            {
                if (batch.Count == EventLimits.BatchEventsMax)
                    return new Problem(
                        413,
                        "too_many_events",
                        $"A batch can contain at most {EventLimits.BatchEventsMax} events. Split it into smaller batches."
                    );
                var fault = EventParser.Parse(line, ref parsed);
                // The parser can't locate an event in malformed JSON, so use the whole line for the error message.
                if (parsed.Length == 0 || fault.Reason == FaultReason.MalformedJson)
                    (parsed.Start, parsed.Length) = (0, line.Length);
                batch.Add(parsed, fault, start);
            }
            start = end + 1;
        }
        return batch.Count == 0
            ? new Problem(422, "empty_batch", "The batch contains no events. Send at least one.")
            : null;
    }
}
