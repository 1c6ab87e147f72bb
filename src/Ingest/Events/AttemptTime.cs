namespace Pipeline.Ingest.Events;

/// <summary>
/// Reads the time at which the client sent this attempt, from the <c>X-Sent-At</c> header or, for clients that can't
/// set headers, the <c>attempt_sent_at</c> query parameter. The body's <c>sent_at</c> is the same in every retry, so it
/// can't distinguish a slow clock from a delayed batch.
/// </summary>
static class AttemptTime
{
    const string HeaderName = "X-Sent-At",
        ParameterName = "attempt_sent_at";

    public static void Read(HttpRequest request, EventBatch batch)
    {
        if (request.Headers.TryGetValue(HeaderName, out var header))
            batch.AttemptSentAtUs = BatchFields.ParseTimeUs(header.ToString(), HeaderName, batch.Warnings);
        else if (request.Query.TryGetValue(ParameterName, out var parameter))
            batch.AttemptSentAtUs = BatchFields.ParseTimeUs(
                QueryTime.RestorePlusSign(parameter.ToString()),
                ParameterName,
                batch.Warnings
            );
    }
}
