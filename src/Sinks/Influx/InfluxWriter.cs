using System.Net;
using System.Net.Http.Headers;
using System.Text.RegularExpressions;
using Pipeline.Contracts.Tls;

namespace Pipeline.Sinks.Influx;

/// <summary>InfluxDB permanently rejected some lines of a write. It may have stored the others.</summary>
sealed class InfluxRejectedException(string message) : Exception(message);

/// <summary>A request failed because InfluxDB is down, slow, overloaded or not fully set up.</summary>
sealed class InfluxUnavailableException(string message, Exception? inner = null) : Exception(message, inner)
{
    /// <summary>The status of InfluxDB's response; null if there was none.</summary>
    public HttpStatusCode? Status { get; init; }

    /// <summary>
    /// Whether a retry would get the same response. InfluxDB reports an invalid retention policy with status 500.
    /// </summary>
    public bool IsRejection =>
        (int?)Status is { } status
        && (status is < 500 and not 429 || Message.Contains("retention policy", StringComparison.Ordinal));

    /// <summary>InfluxDB 3 Core rejected a query that would read too many files. Retrying it doesn't help.</summary>
    public bool IsFileLimit => Message.Contains("--query-file-limit", StringComparison.Ordinal);

    public static InfluxUnavailableException TimedOut(Exception inner) =>
        new("The request to InfluxDB timed out.", inner);
}

/// <summary>
/// Writes line protocol through the v1 or v2 HTTP API. The lines are already UTF-8 bytes, so it bypasses
/// InfluxDB.Client, which takes strings.
/// </summary>
sealed partial class InfluxWriter(InfluxOptions options) : IDisposable
{
    readonly InfluxConnection _connection = new(options, options.Timeout);

    InfluxBuckets Buckets => new(options, _connection);

    string GetWritePath(string tenant)
    {
        var bucket = Uri.EscapeDataString(options.GetBucket(tenant));
        return options.Api == InfluxApi.V2
            ? $"api/v2/write?org={Uri.EscapeDataString(options.Org)}&bucket={bucket}&precision=ns"
            : $"write?db={bucket}&precision=ns";
    }

    /// <inheritdoc cref="WriteAsync(string, ReadOnlyMemory{byte}, CancellationToken)"/>
    public Task<int> WriteAsync(ReadOnlyMemory<byte> lines, CancellationToken cancellationToken) =>
        WriteAsync(Topics.DefaultTenant, lines, cancellationToken);

    /// <summary>Writes points to a tenant's bucket and waits until they are stored.</summary>
    /// <returns>
    /// The number of points that InfluxDB dropped because they are older than the retention period. The other points
    /// are stored.
    /// </returns>
    /// <exception cref="InfluxRejectedException">The data was rejected (400, 413 or 422). Don't retry it.</exception>
    /// <exception cref="InfluxUnavailableException">The write failed for any other reason.</exception>
    public async Task<int> WriteAsync(string tenant, ReadOnlyMemory<byte> lines, CancellationToken cancellationToken)
    {
        try
        {
            using var content = new ReadOnlyMemoryContent(lines);
            content.Headers.ContentType = new MediaTypeHeaderValue("text/plain", "utf-8");
            using var response = await _connection.Http.PostAsync(GetWritePath(tenant), content, cancellationToken);
            if (response.IsSuccessStatusCode)
                return 0;
            var text = await response.Content.ReadAsStringAsync(cancellationToken);
            // Ignore the status code, because early releases of InfluxDB 2 report expired points with 500.
            if (ParseExpiredCount(text, lines.Span) is { } expired)
                return expired;
            var message = $"{(int)response.StatusCode} {InfluxConnection.Truncate(text)}";
            if (LimitExceededError().IsMatch(GetErrorMessage(text)))
                throw new InfluxUnavailableException(
                    $"{message} (This is a limit in InfluxDB's configuration: raise it.)"
                )
                {
                    Status = response.StatusCode,
                };
            if (
                response.StatusCode
                is HttpStatusCode.BadRequest
                    or HttpStatusCode.RequestEntityTooLarge
                    or HttpStatusCode.UnprocessableEntity
            )
                throw new InfluxRejectedException(message);
            throw new InfluxUnavailableException(message) { Status = response.StatusCode };
        }
        catch (HttpRequestException e)
        {
            throw new InfluxUnavailableException(Reason.Of(e), e);
        }
        catch (TaskCanceledException e) when (!cancellationToken.IsCancellationRequested)
        {
            throw InfluxUnavailableException.TimedOut(e);
        }
    }

    /// <summary>
    /// Returns the number of points that InfluxDB dropped as expired, or null if the write may have had other errors.
    /// In the v1 API, an expiry error can hide parse errors, so the count is trusted only if it covers every line.
    /// Otherwise the caller retries with smaller batches.
    /// </summary>
    int? ParseExpiredCount(string response, ReadOnlySpan<byte> lines)
    {
        if (ExpiredPointsError().Match(GetErrorMessage(response)) is not { Success: true } match)
            return null;
        var expired = match.Groups["n"].Captures.Sum(n => int.Parse(n.ValueSpan, CultureInfo.InvariantCulture));
        var sent = lines.Count((byte)'\n') + (lines.EndsWith("\n"u8) ? 0 : 1);
        return expired == sent || (options.Api == InfluxApi.V2 && expired < sent) ? expired : null;
    }

    /// <summary>Checks that the default tenant's bucket accepts writes, by sending only a comment line.</summary>
    /// <exception cref="InfluxUnavailableException">InfluxDB doesn't accept writes.</exception>
    public async Task CheckWritableAsync(CancellationToken cancellationToken)
    {
        try
        {
            await WriteAsync("# none\n"u8.ToArray(), cancellationToken);
        }
        catch (InfluxRejectedException)
        {
            // InfluxDB may reject a write without points as invalid data, which still shows that it is available.
        }
    }

    /// <inheritdoc cref="InfluxBuckets.EnsureCreatedAsync"/>
    public Task<string?> EnsureBucketAsync(string tenant, CancellationToken cancellationToken) =>
        Buckets.EnsureCreatedAsync(options.GetBucket(tenant), cancellationToken);

    /// <inheritdoc cref="InfluxBuckets.CreateReadTokenAsync"/>
    public Task<string?> CreateReadTokenAsync(string tenant, CancellationToken cancellationToken) =>
        Buckets.CreateReadTokenAsync(options.GetBucket(tenant), cancellationToken);

    static string GetErrorMessage(string response)
    {
        try
        {
            using var json = JsonDocument.Parse(response);
            return
                json.RootElement.TryGetProperty("message", out var message)
                || json.RootElement.TryGetProperty("error", out message)
                ? message.GetString() ?? ""
                : "";
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException)
        {
            return "";
        }
    }

    /// <summary>
    /// Matches the error for expired points. The pattern is anchored at the start, because the message can quote client
    /// data with the same words. InfluxDB 1.11 and earlier report "beyond retention policy". Version 1.12 has three
    /// wordings, and also counts points outside the write window. InfluxDB 2 uses either form.
    /// </summary>
    [GeneratedRegex(
        @"\A(?:(?:failure|unexpected error) writing points to database: )?partial write: (?:"
            + @"points beyond retention policy[a-z ]{0,60} dropped=(?<n>\d{1,9})(?:\z| for database: )"
            + @"|dropped (?<n>\d{1,9}) points outside retention policy(?: of duration \w{1,40})?"
            + @"(?: and (?<n>\d{1,9}) points outside write window)?)"
    )]
    private static partial Regex ExpiredPointsError();

    /// <summary>
    /// Matches the errors for server limits, which don't mean that the data is invalid. By default, InfluxDB 1.x allows
    /// 1,000,000 series per database and 100,000 values per tag, and each new user counts toward both. InfluxDB 3
    /// limits the number of databases.
    /// </summary>
    [GeneratedRegex(
        @"\A(?:(?:failure writing points to database: )?partial write: max-"
            + "(?:series-per-database|values-per-tag) limit exceeded"
            + "|Adding a new database would exceed limit of )"
    )]
    private static partial Regex LimitExceededError();

    /// <summary>Checks that InfluxDB is reachable.</summary>
    /// <exception cref="InfluxUnavailableException">InfluxDB is unavailable.</exception>
    public Task PingAsync(CancellationToken cancellationToken) => _connection.PingAsync(cancellationToken);

    /// <inheritdoc cref="InfluxConnection.ReadVersionAsync"/>
    public Task<string?> ReadVersionAsync(CancellationToken cancellationToken) =>
        _connection.ReadVersionAsync(cancellationToken);

    public void Dispose() => _connection.Dispose();
}
