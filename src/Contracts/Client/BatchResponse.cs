namespace Pipeline.Contracts.Client;

/// <summary>The outcome of one request.</summary>
/// <param name="Status">0 if there was no response.</param>
/// <param name="Message">The error to report if any events of the batch remain unsent.</param>
sealed record BatchResponse(int Status, string Message)
{
    public TimeSpan RetryAfter { get; init; }

    /// <summary>The unaccepted events by index, or null if the response has no per-event results.</summary>
    public Dictionary<int, (bool IsRejected, string Reason, string Detail)>? Results { get; init; }

    public bool IsTransient => Results is not null || Status is 0 or 408 or 425 or 429 or >= 500;

    public static async Task<BatchResponse> ReadAsync(
        HttpResponseMessage http,
        int eventCount,
        CancellationToken cancellationToken
    )
    {
        var status = (int)http.StatusCode;
        var response = new BatchResponse(
            status,
            $"HTTP {status} without a response from Ingest. Check the address and any proxy."
        )
        {
            RetryAfter = http.Headers.RetryAfter?.Delta
                ?? http.Headers.RetryAfter?.Date - TimeProvider.System.GetUtcNow()
                ?? TimeSpan.Zero,
        };
        try
        {
            var body = JsonElement.Parse(
                await http.Content.ReadAsByteArrayAsync(cancellationToken).ConfigureAwait(false)
            );
            if (body.TryGetProperty("code", out var code))
                response = response with { Message = $"HTTP {status} {code}: {body.GetProperty("detail")}" };
            if (!body.TryGetProperty("total_count", out var total) || total.GetInt32() != eventCount)
                return response;
            var results = body.GetProperty("results")
                .EnumerateArray()
                .ToDictionary(
                    r => r.GetProperty("index").GetInt32(),
                    r =>
                        (
                            IsRejected: r.GetProperty("verdict").ValueEquals("rejected"),
                            Reason: $"{r.GetProperty("reason")}",
                            Detail: $"{r.GetProperty("detail")}"
                        )
                );
            var (_, reason, detail) = results.Values.FirstOrDefault(r => !r.IsRejected);
            return response with { Results = results, Message = $"HTTP {status} {reason}: {detail}" };
        }
        catch (Exception e)
            when (e is JsonException or InvalidOperationException or KeyNotFoundException or FormatException)
        {
            // A proxy or a login page responded, so no event was acknowledged, even if the status is 200.
            return response;
        }
    }
}
