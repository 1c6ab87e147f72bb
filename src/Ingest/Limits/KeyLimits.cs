using System.Collections.Concurrent;
using System.Globalization;
using System.Text;
using Pipeline.Contracts.Events;
using Pipeline.Hosting.Access;
using Pipeline.Hosting.Http;
using Pipeline.Ingest.Events;

namespace Pipeline.Ingest.Limits;

/// <summary>Enforces the rate limits of each API key.</summary>
sealed class KeyLimits(LimitOptions options, TimeProvider clock)
{
    public const string Code = "rate_limited",
        Why = "This API key exceeded its rate limit, or this user exceeded their share of it.";

    const int BurstSeconds = 10,
        KeysMax = 10_000;

    static readonly TimeSpan FileStep = TimeSpan.FromMilliseconds(100);

    readonly ConcurrentDictionary<string, SharedBudget> _events = new(StringComparer.Ordinal),
        _bytes = new(StringComparer.Ordinal),
        _analyses = new(StringComparer.Ordinal);

    /// <summary>Charges each valid event to the API key, and marks the events over its limit for retry.</summary>
    /// <returns>The <c>Retry-After</c> delay if every event exceeded the limit, otherwise null.</returns>
    public TimeSpan? Take(HttpContext http, EventBatch batch)
    {
        if ((options.EventsPerSecond ?? options.BytesPerSecond) is null || http.Caller().Name.Length == 0)
            return null;
        var name = http.Caller().Name;
        var events = Budget(_events, name, options.EventsPerSecond, BurstSeconds);
        var bytes = Budget(_bytes, name, options.BytesPerSecond, BurstSeconds);
        var (refused, wait) = (0, TimeSpan.Zero);
        Span<byte> scratch = stackalloc byte[JsonStrings.DecodedKeyBytesMax];
        for (var i = 0; i < batch.Count; i++)
        {
            if (batch[i].Fault.Exists)
                continue;
            var (user, size) = (Encoding.UTF8.GetString(batch.User(i, scratch)), batch[i].Length);
            if (TryTake(events, bytes, user, size))
                continue;
            batch[i].Verdict = Verdict.OverLimit;
            refused++;
            wait = Longest(wait, events?.Until(1), bytes?.Until(size));
        }
        if ((events ?? bytes) is { } told)
            Tell(http, told);
        // Don't return a 429 for a batch with invalid events, because the client would resend those too.
        return refused > 0 && refused == batch.Count ? wait : null;
    }

    /// <summary>Refunds the events that the client must retry, because they are charged again when resent.</summary>
    public void Return(HttpContext http, EventBatch batch)
    {
        var name = http.Caller().Name;
        var (events, bytes) = (_events.GetValueOrDefault(name), _bytes.GetValueOrDefault(name));
        if ((events ?? bytes) is null)
            return;
        Span<byte> scratch = stackalloc byte[JsonStrings.DecodedKeyBytesMax];
        for (var i = 0; i < batch.Count; i++)
            if (batch[i].Verdict is Verdict.Retry or Verdict.NoRoom or Verdict.AfterWork)
            {
                var user = Encoding.UTF8.GetString(batch.User(i, scratch));
                events?.Return(user, 1);
                bytes?.Return(user, batch[i].Length);
            }
    }

    /// <summary>
    /// Waits until the API key may publish a chunk of an imported file. Imports are throttled instead of rejected,
    /// because the uploader can't retry individual events.
    /// </summary>
    public async Task PassAsync(string key, int events, int bytes, CancellationToken stop)
    {
        if (key.Length == 0)
            return;
        await PassAsync(Budget(_events, key, options.EventsPerSecond, BurstSeconds), events, stop);
        await PassAsync(Budget(_bytes, key, options.BytesPerSecond, BurstSeconds), bytes, stop);
    }

    /// <summary>
    /// Takes the amount in small steps, because a whole chunk would never fit while other clients keep draining the
    /// bucket.
    /// </summary>
    async Task PassAsync(SharedBudget? budget, double amount, CancellationToken stop)
    {
        if (budget is null)
            return;
        var step = Math.Max(1, budget.Capacity / 100);
        while (amount > 0)
            if (budget.TryTake("", Math.Min(step, amount)))
                amount -= step;
            else
                await Task.Delay(FileStep, clock, stop);
    }

    static bool TryTake(SharedBudget? events, SharedBudget? bytes, string user, int size)
    {
        if (events?.TryTake(user, 1) == false)
            return false;
        if (bytes?.TryTake(user, size) != false)
            return true;
        events?.Return(user, 1);
        return false;
    }

    static TimeSpan Longest(TimeSpan known, TimeSpan? one, TimeSpan? other) =>
        new(Math.Max(known.Ticks, Math.Max(one?.Ticks ?? 0, other?.Ticks ?? 0)));

    /// <summary>Charges one analysis request to the API key. A batch of analyses counts as one.</summary>
    Problem? CountAnalysis(HttpContext http)
    {
        if (
            !HttpMethods.IsPost(http.Request.Method)
            || http.Caller().Name is not { Length: > 0 } name
            || Budget(_analyses, name, options.AnalysesPerMinute / 60.0, 60) is not { } budget
        )
            return null;
        var isAllowed = budget.TryTake("", 1);
        Tell(http, budget);
        return isAllowed
            ? null
            : new Problem(429, Code, "This API key exceeded its limit of analyses per minute. Retry later.")
            {
                RetryAfter = budget.Until(1),
            };
    }

    /// <summary>Applies the limit of analyses to every POST of a route group.</summary>
    public sealed class AnalysisFilter(KeyLimits limits) : IEndpointFilter
    {
        public ValueTask<object?> InvokeAsync(EndpointFilterInvocationContext context, EndpointFilterDelegate next) =>
            limits.CountAnalysis(context.HttpContext) is { } problem ? new(problem) : next(context);
    }

    SharedBudget? Budget(
        ConcurrentDictionary<string, SharedBudget> budgets,
        string key,
        double? perSecond,
        int burstSeconds
    )
    {
        if (perSecond is not { } rate)
            return null;
        if (budgets.Count > KeysMax)
            foreach (var (old, budget) in budgets)
                if (budget.IsFull)
                    budgets.TryRemove(old, out _);
        return budgets.GetOrAdd(key, _ => new SharedBudget(rate, rate * burstSeconds, clock));
    }

    static void Tell(HttpContext http, SharedBudget budget)
    {
        var headers = http.Response.Headers;
        headers["RateLimit-Limit"] = Whole(budget.Capacity);
        headers["RateLimit-Remaining"] = Whole(budget.Left);
        headers["RateLimit-Reset"] = Whole(Math.Ceiling(budget.Until(budget.Capacity).TotalSeconds));
    }

    static string Whole(double number) => ((long)number).ToString(CultureInfo.InvariantCulture);
}
