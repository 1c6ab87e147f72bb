using Pipeline.Hosting.Http.Queries;

namespace Pipeline.Analysis.Replays;

/// <summary>The number of replayed jobs with each outcome.</summary>
/// <param name="Same">The result is the same, within the tolerance.</param>
/// <param name="FailedNow">The original succeeded and the replay failed.</param>
/// <param name="FailedBefore">The original failed and the replay succeeded.</param>
/// <param name="NoAnswer">The original job was deleted, was cancelled or hasn't finished.</param>
/// <param name="P50MsBefore">
/// The median execution time of the originals that were not cached and have a result both times.
/// </param>
sealed record JobDiffCounts(
    long Requests,
    long Same,
    long Differing,
    long FailedNow,
    long FailedBefore,
    long FailedBoth,
    long NoAnswer,
    double? P50MsBefore,
    double? P50MsNow
);

/// <param name="Value">The value that differs, or the error. Truncated if it is long.</param>
/// <param name="Result">Null if there is an error, or if the result is too large for a list.</param>
sealed record JobDiffSide(string? Version, double? DurationMs, string? Value, JsonElement? Result);

/// <param name="Difference">The largest relative difference between two numbers. Null if anything else differs.</param>
/// <param name="At">A JSON Pointer to the difference.</param>
sealed record DifferingJob(
    string Tenant,
    string RequestId,
    string Algorithm,
    string Outcome,
    double? Difference,
    string? At,
    JobDiffSide Before,
    JobDiffSide Now
);

sealed record JobDiffPageKey(double Difference, string Tenant, string RequestId) : IPageKey<JobDiffPageKey>
{
    public static int MaxParts => 4;

    public object[] ToParts() => ["difference", Difference, Tenant, RequestId];

    public static JobDiffPageKey? FromParts(string[] parts) =>
        parts is ["difference", var size, var tenant, var id]
        && double.TryParse(size, NumberStyles.Float, CultureInfo.InvariantCulture, out var difference)
            ? new(difference, tenant, id)
            : null;
}

sealed class JobDiffReader(NpgsqlDataSource database)
{
    /// <summary>Larger results are returned only when a single job is requested.</summary>
    public const int MaxListedBytes = 16 * 1024;

    const string CountsSql = """
        SELECT count(*) AS requests,
            count(*) FILTER (WHERE outcome = 'answered' AND difference <= $2) AS same,
            count(*) FILTER (WHERE outcome = 'answered' AND difference > $2) AS differing,
            count(*) FILTER (WHERE outcome = 'failed_now') AS failed_now,
            count(*) FILTER (WHERE outcome = 'failed_before') AS failed_before,
            count(*) FILTER (WHERE outcome = 'failed_both') AS failed_both,
            count(*) FILTER (WHERE outcome = 'no_answer') AS no_answer,
            percentile_cont(0.5) WITHIN GROUP (ORDER BY ms_before)
                FILTER (WHERE outcome = 'answered' AND ms_before IS NOT NULL) AS p50_ms_before,
            percentile_cont(0.5) WITHIN GROUP (ORDER BY ms_now)
                FILTER (WHERE outcome = 'answered' AND ms_before IS NOT NULL) AS p50_ms_now
        FROM control.replayed_requests WHERE replay = $1
        """;

    public async Task<JobDiffCounts> CountAsync(string replay, double tolerance, CancellationToken cancellationToken)
    {
        var counts = await database.Command(CountsSql, replay, tolerance).SingleAsync<JobDiffCounts>(cancellationToken);
        return counts with { P50MsBefore = Round(counts.P50MsBefore), P50MsNow = Round(counts.P50MsNow) };

        static double? Round(double? ms) => ms is { } value ? Math.Round(value, 3) : null;
    }

    /// <summary>Lists jobs, largest difference first.</summary>
    /// <param name="requestId">Only this job, with its full results. Null for all jobs that differ.</param>
    public async Task<(IReadOnlyList<DifferingJob> Requests, string? NextCursor)> ListAsync(
        string replay,
        double tolerance,
        string? requestId,
        int limit,
        JobDiffPageKey? after,
        CancellationToken cancellationToken
    )
    {
        var maxBytes = requestId is null ? MaxListedBytes : int.MaxValue;
        var filter = requestId is null ? "difference > 0 AND difference > $2" : "request_id = $2";
        // Only the search by id includes jobs without a difference.
        var size = requestId is null ? "difference" : "coalesce(difference, 0)";
        var sql = $"""
            SELECT tenant, request_id, algorithm, outcome, difference, difference_at,
                version_before, ms_before, value_before, version_now, ms_now, value_now,
                CASE WHEN octet_length(result_before::text) <= {maxBytes} THEN result_before::text END AS result_before,
                CASE WHEN octet_length(result_now::text) <= {maxBytes} THEN result_now::text END AS result_now
            FROM control.replayed_requests WHERE replay = $1 AND {filter}
                AND ($3::float8 IS NULL OR {size} < $3 OR {size} = $3 AND (tenant, request_id) > ($4, $5))
            ORDER BY {size} DESC, tenant, request_id LIMIT {limit + 1}
            """;
        var rows = await database
            .Command(
                sql,
                replay,
                (object?)requestId ?? tolerance,
                after?.Difference,
                after?.Tenant ?? "",
                after?.RequestId ?? ""
            )
            .ToListAsync<Row>(cancellationToken);
        var (page, next) = Pager.Page(rows, limit, r => new JobDiffPageKey(r.Difference ?? 0, r.Tenant, r.RequestId));
        return ([.. page.Select(ToJob)], next);
    }

    static DifferingJob ToJob(Row row) =>
        new(
            row.Tenant,
            row.RequestId,
            row.Algorithm,
            row.Outcome,
            row.Difference is { } size && double.IsFinite(size) ? size : null,
            row.DifferenceAt,
            new JobDiffSide(row.VersionBefore, row.MsBefore, row.ValueBefore, ParseJson(row.ResultBefore)),
            new JobDiffSide(row.VersionNow, row.MsNow, row.ValueNow, ParseJson(row.ResultNow))
        );

    static JsonElement? ParseJson(string? text) => text is null ? null : JsonElement.Parse(text);

    sealed record Row(
        string Tenant,
        string RequestId,
        string Algorithm,
        string Outcome,
        double? Difference,
        string? DifferenceAt,
        string? VersionBefore,
        double? MsBefore,
        string? ValueBefore,
        string? ResultBefore,
        string? VersionNow,
        double? MsNow,
        string? ValueNow,
        string? ResultNow
    );
}
