using System.Collections.Concurrent;
using Pipeline.Ingest.Events;

namespace Pipeline.Ingest.Limits;

/// <summary>Enforces the rate limits of each API key.</summary>
sealed class KeyRateLimiter(LimitOptions options, TimeProvider clock)
{
    public const string Code = "rate_limited",
        Detail = "This API key exceeded its rate limit, or this user exceeded their share of it.";

    const int BurstSeconds = 10,
        MaxTrackedKeys = 10_000;

    static readonly TimeSpan ThrottleDelay = TimeSpan.FromMilliseconds(100);

    readonly ConcurrentDictionary<string, FairTokenBucket> _eventBuckets = new(StringComparer.Ordinal),
        _byteBuckets = new(StringComparer.Ordinal),
        _analysisBuckets = new(StringComparer.Ordinal);

    /// <summary>Charges each valid event to the API key, and marks the events over its limit for retry.</summary>
    /// <returns>The <c>Retry-After</c> delay if every event exceeded the limit, otherwise null.</returns>
    public TimeSpan? Charge(HttpContext http, EventBatch batch)
    {
        if ((options.EventsPerSecond ?? options.BytesPerSecond) is null || http.Caller().Name.Length == 0)
            return null;
        var name = http.Caller().Name;
        var events = GetBucket(_eventBuckets, name, options.EventsPerSecond, BurstSeconds);
        var bytes = GetBucket(_byteBuckets, name, options.BytesPerSecond, BurstSeconds);
        var (limitedCount, retryAfter) = (0, TimeSpan.Zero);
        Span<byte> scratch = stackalloc byte[JsonStrings.DecodedKeyBytesMax];
        for (var i = 0; i < batch.Count; i++)
        {
            if (batch[i].Fault.Exists)
                continue;
            var (user, size) = (Encoding.UTF8.GetString(batch.GetUserId(i, scratch)), batch[i].Length);
            if (TryTake(events, bytes, user, size))
                continue;
            batch[i].Verdict = Verdict.RateLimited;
            limitedCount++;
            retryAfter = Longest(retryAfter, events?.GetWaitTime(1), bytes?.GetWaitTime(size));
        }
        if ((events ?? bytes) is { } bucket)
            SetRateLimitHeaders(http, bucket);
        // Don't return a 429 for a batch with invalid events, because the client would resend those too.
        return limitedCount > 0 && limitedCount == batch.Count ? retryAfter : null;
    }

    /// <summary>Refunds the events that the client must retry, because they are charged again when resent.</summary>
    public void Refund(HttpContext http, EventBatch batch)
    {
        var name = http.Caller().Name;
        var (events, bytes) = (_eventBuckets.GetValueOrDefault(name), _byteBuckets.GetValueOrDefault(name));
        if ((events ?? bytes) is null)
            return;
        Span<byte> scratch = stackalloc byte[JsonStrings.DecodedKeyBytesMax];
        for (var i = 0; i < batch.Count; i++)
            if (batch[i].Verdict is Verdict.Retry or Verdict.BacklogFull or Verdict.Overloaded)
            {
                var user = Encoding.UTF8.GetString(batch.GetUserId(i, scratch));
                events?.Refund(user, 1);
                bytes?.Refund(user, batch[i].Length);
            }
    }

    /// <summary>
    /// Waits until the API key may publish a chunk of an imported file. Imports are throttled instead of rejected,
    /// because the uploader can't retry individual events.
    /// </summary>
    public async Task ThrottleAsync(string key, int events, int bytes, CancellationToken cancellationToken)
    {
        if (key.Length == 0)
            return;
        await ThrottleAsync(
            GetBucket(_eventBuckets, key, options.EventsPerSecond, BurstSeconds),
            events,
            cancellationToken
        );
        await ThrottleAsync(
            GetBucket(_byteBuckets, key, options.BytesPerSecond, BurstSeconds),
            bytes,
            cancellationToken
        );
    }

    /// <summary>Takes tokens in small steps, because a busy bucket may never have enough for a chunk.</summary>
    async Task ThrottleAsync(FairTokenBucket? bucket, double amount, CancellationToken cancellationToken)
    {
        if (bucket is null)
            return;
        var step = Math.Max(1, bucket.Capacity / 100);
        while (amount > 0)
            if (bucket.TryTake("", Math.Min(step, amount)))
                amount -= step;
            else
                await Task.Delay(ThrottleDelay, clock, cancellationToken);
    }

    static bool TryTake(FairTokenBucket? events, FairTokenBucket? bytes, string user, int size)
    {
        if (events?.TryTake(user, 1) == false)
            return false;
        if (bytes?.TryTake(user, size) != false)
            return true;
        events?.Refund(user, 1);
        return false;
    }

    static TimeSpan Longest(TimeSpan current, TimeSpan? first, TimeSpan? second) =>
        new(Math.Max(current.Ticks, Math.Max(first?.Ticks ?? 0, second?.Ticks ?? 0)));

    /// <summary>Charges one analysis request to the API key. A batch of analyses counts as one.</summary>
    Problem? ChargeAnalysis(HttpContext http)
    {
        if (
            !HttpMethods.IsPost(http.Request.Method)
            || http.Caller().Name is not { Length: > 0 } name
            || GetBucket(_analysisBuckets, name, options.AnalysesPerMinute / 60.0, 60) is not { } bucket
        )
            return null;
        var isAllowed = bucket.TryTake("", 1);
        SetRateLimitHeaders(http, bucket);
        return isAllowed
            ? null
            : new Problem(429, Code, "This API key exceeded its limit of analyses per minute. Retry later.")
            {
                RetryAfter = bucket.GetWaitTime(1),
            };
    }

    /// <summary>Applies the analysis rate limit to every POST in a route group.</summary>
    public sealed class AnalysisFilter(KeyRateLimiter rateLimiter) : IEndpointFilter
    {
        public ValueTask<object?> InvokeAsync(EndpointFilterInvocationContext context, EndpointFilterDelegate next) =>
            rateLimiter.ChargeAnalysis(context.HttpContext) is { } problem ? new(problem) : next(context);
    }

    FairTokenBucket? GetBucket(
        ConcurrentDictionary<string, FairTokenBucket> buckets,
        string key,
        double? perSecond,
        int burstSeconds
    )
    {
        if (perSecond is not { } rate)
            return null;
        if (buckets.Count > MaxTrackedKeys)
            foreach (var (trackedKey, bucket) in buckets)
                if (bucket.IsFull)
                    buckets.TryRemove(trackedKey, out _);
        return buckets.GetOrAdd(key, _ => new FairTokenBucket(rate, rate * burstSeconds, clock));
    }

    static void SetRateLimitHeaders(HttpContext http, FairTokenBucket bucket)
    {
        var headers = http.Response.Headers;
        headers["RateLimit-Limit"] = FormatInteger(bucket.Capacity);
        headers["RateLimit-Remaining"] = FormatInteger(bucket.Available);
        headers["RateLimit-Reset"] = FormatInteger(Math.Ceiling(bucket.GetWaitTime(bucket.Capacity).TotalSeconds));
    }

    static string FormatInteger(double number) => ((long)number).ToString(CultureInfo.InvariantCulture);
}
