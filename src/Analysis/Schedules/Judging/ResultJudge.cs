using Pipeline.Analysis.Schedules.Running;
using Pipeline.Metrics;
using Pipeline.Sinks.Schedules;

namespace Pipeline.Analysis.Schedules.Judging;

/// <summary>A job that has ended, with its result or its error.</summary>
/// <param name="Result">A JSON object, or null if the job failed.</param>
/// <param name="Metadata">A JSON object, if the job got as far as its algorithm.</param>
sealed record JobOutcome(Subject Subject, string? Result, string? Metadata, string? ErrorCode, string? ErrorMessage)
{
    public const string Timeout = "timeout",
        TooLarge = "too_large";

    /// <summary>
    /// The errors after which the same job may succeed. A timeout isn't one: its retry would delay other jobs.
    /// </summary>
    public static readonly string[] TemporaryErrors =
    [
        "unavailable",
        "overloaded",
        "worker_crashed",
        "not_read",
        "erased",
        "cancelled",
    ];

    /// <summary>A timeout whose metadata names no engine happened while the job read its input.</summary>
    public bool IsTemporary =>
        TemporaryErrors.Contains(ErrorCode)
        || ErrorCode == Timeout && !JsonElement.Parse(Metadata ?? "{}").TryGetProperty("engine", out _);
}

/// <summary>Turns the outcome of a job into the state of its subject. It does no I/O.</summary>
/// <param name="previousDue">The due time of the last earlier run that judged its data.</param>
/// <param name="hasEvents">Whether the window has any event that the schedule could select.</param>
sealed class ResultJudge(Schedule schedule, DateTime due, DateTime? previousDue, bool hasEvents)
{
    static readonly string[] IndexFields = ["anomalies", "indexes"];

    readonly DateTime _recentFrom = schedule.GetRecentFrom(due, previousDue);

    public bool HasRunBefore { get; init; }

    bool IsShare => schedule.Input.Event?.Share is not null;

    /// <param name="baseline">The subject's values as they were last judged, if they are known.</param>
    /// <returns>
    /// The state of the job's subject, followed by one for each user who is unusual among the others.
    /// </returns>
    public IEnumerable<GroupState> Judge(JobOutcome job, JudgedBuckets? baseline = null)
    {
        var input = new JudgedInput(Parse(job.Metadata));
        if (job.Result is null)
            return [JudgeError(job, input) with { Judged = LateAnomalies.Remember(input, due, [], [], baseline) }];
        var result = Parse(job.Result);
        var field = Array.Find(IndexFields, name => JudgedInput.Get(result, name).ValueKind == JsonValueKind.Array)
            ?? (result.TryGetProperty("anomalies", out _) ? "anomalies" : null);
        if ((field is null ? [] : input.ReadRows(result, field)) is not { } anomalies)
            return
            [
                new(
                    job.Subject,
                    ScheduleState.Failing,
                    $"The field {field} of the result must be a list of positions in the input, such as [3, 27]. For a mask, return np.flatnonzero(mask)."
                ),
            ];
        var (low, high) = (
            JudgedInput.ToNumber(JudgedInput.Get(result, "low")),
            JudgedInput.ToNumber(JudgedInput.Get(result, "high"))
        );
        // The events without the grouping field are no sender, so their absence is normal.
        if (schedule.Input.GroupKey is { } key && job.Subject.Group == EventQuerySubjects.Label(key, null))
            anomalies.RemoveAll(row => row.Value == 0 && schedule.Input.Metric is "count" or "sum" or "distinct_count");
        var users = anomalies.Where(row => row.UserId is not null).DistinctBy(row => row.UserId).ToList();
        var recent = anomalies.FindAll(row => row.UserId is null && !(row.Time < _recentFrom));
        var late = LateAnomalies.Find(schedule, input, anomalies.Where(row => row.Time < _recentFrom), baseline);
        List<InputRow> firing = [.. recent, .. late];
        // After a change or an erasure, any old anomaly may have fired already.
        var reported = baseline is null && HasRunBefore ? anomalies : firing;
        var state =
            firing.MaxBy(row => row.Time) is { } newest ? Fire(job.Subject, newest)
            : !HasRecentData(input)
                ? new(job.Subject, ScheduleState.NoData, $"There are no recent values to check.{input.Warnings}")
            : field is null
                ? new(
                    job.Subject,
                    ScheduleState.Ok,
                    "The run succeeded. Its result has no field anomalies, so it never fires."
                )
            : new GroupState(job.Subject, ScheduleState.Ok, $"No recent value is unusual.{input.Warnings}");
        return
        [
            state with
            {
                Chart = input.CreateChart(anomalies, low, high),
                Judged = LateAnomalies.Remember(input, due, anomalies, reported, baseline),
            },
            .. users.Select(row => Fire(job.Subject with { UserId = row.UserId }, row)),
        ];

        GroupState Fire(Subject subject, InputRow row)
        {
            var limit =
                row.Value < low ? low
                : row.Value > high ? high
                : null;
            var isLate = row.Time < _recentFrom;
            var summary = Summarize(subject, row, limit) + (isLate ? ". It changed after an earlier run" : "");
            var kind = IsShare ? FindingKind.Share : FindingKind.Value;
            return new(subject, ScheduleState.Firing, $"{summary}.")
            {
                Alert = summary,
                Finding = new($"{summary}.", subject, kind, row.Time, row.Value, limit, row.LocalDate, isLate),
            };
        }
    }

    GroupState JudgeError(JobOutcome job, JudgedInput input)
    {
        var isEmpty = input.Values is [_, ..] values && Array.TrueForAll(values, value => value is null);
        // A series starts with its first event, so a short one will grow.
        var isFull =
            input.Values is [_, ..] all
            && !Array.Exists(all, value => value is null or 0)
            && input.Times.FirstOrDefault() <= schedule.GetWindow(due).From;
        var (state, reason) = job.ErrorCode switch
        {
            "too_few_values" when isFull => (
                ScheduleState.Failing,
                $"The window is too short for the algorithm. {job.ErrorMessage}"
            ),
            "too_few_values" => (ScheduleState.NoData, $"There is too little history. {job.ErrorMessage}"),
            "invalid_input" when isEmpty => (ScheduleState.NoData, "There are no recent values to check."),
            JobOutcome.TooLarge => (ScheduleState.Failing, $"{job.ErrorMessage}"),
            _ when job.IsTemporary => (
                ScheduleState.Failing,
                $"The algorithm {schedule.Algorithm} couldn't run ({job.ErrorCode}). {job.ErrorMessage}"
            ),
            JobOutcome.Timeout => (
                ScheduleState.Failing,
                $"The algorithm {schedule.Algorithm} hangs or is too slow. {job.ErrorMessage}"
            ),
            _ => (
                ScheduleState.Failing,
                $"The algorithm {schedule.Algorithm} failed ({job.ErrorCode}). {job.ErrorMessage}"
            ),
        };
        return new(job.Subject, state, reason.TrimEnd());
    }

    /// <summary>
    /// One empty bucket can be chance, but two are a night or a weekend. A count of 0 needs other events.
    /// </summary>
    bool HasRecentData(JudgedInput input)
    {
        if (input.Values is not { } values)
            return hasEvents && input.Count > 0;
        var from =
            schedule.Input.Unit == BucketUnit.Minute || schedule.RecentBuckets == 1
                ? _recentFrom
                : schedule.GetBucketBefore(due, 2);
        return input
            .Times.Zip(values)
            .Any(row => row.First >= from && row.Second is { } value && (hasEvents || value != 0));
    }

    /// <summary>
    /// For example: <c>errors in the project "streets" was 31 on 2026-03-02, above the limit of 20</c>.
    /// </summary>
    string Summarize(Subject subject, InputRow row, double? limit)
    {
        var what = schedule.Input.MetricInFull + subject.Describe();
        var time = row.Time?.ToString("yyyy-MM-dd HH:mm 'UTC'", CultureInfo.InvariantCulture);
        var when = (row, schedule.BucketName) switch
        {
            ({ UserId: not null }, _) => "compared with the other users",
            ({ Time: null }, _) => "in the window",
            (_, "hour") => $"in the hour from {time}",
            ({ LocalDate: null }, _) or (_, null) => $"at {time}",
            (_, "week") => $"in the week of {row.LocalDate}",
            _ => $"on {row.LocalDate}",
        };
        var side = row.Value < limit ? "below" : "above";
        // Rounding must not make the value look equal to its limit.
        var isExact = Format(row.Value, isExact: false) == Format(limit, isExact: false);
        var reason = limit is null ? "which is unusual" : $"{side} the limit of {Format(limit, isExact || IsShare)}";
        return row.Value is null
            ? $"{what} was unusual {when}"
            : $"{what} was {Format(row.Value, isExact)} {when}, {reason}";
    }

    string? Format(double? value, bool isExact)
    {
        if (IsShare)
            return (100 * value)?.ToString(isExact ? "G15" : "G4", CultureInfo.InvariantCulture) + "%";
        var rounded = value is (> -1 and < 1) or <= -1e15 or >= 1e15 ? "G4" : "0.##";
        return value?.ToString(isExact ? "R" : rounded, CultureInfo.InvariantCulture);
    }

    static JsonElement Parse(string? json) =>
        JsonElement.Parse(json ?? "{}", new JsonDocumentOptions { MaxDepth = int.MaxValue });
}
