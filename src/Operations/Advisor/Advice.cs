using Pipeline.Operations.Advisor.Tuning;

namespace Pipeline.Operations.Advisor;

/// <summary>What limits the pipeline at one moment, and how it is developing.</summary>
/// <param name="State">limited, ok, or unknown if there isn't enough recent data.</param>
/// <param name="Bottleneck">Set if the state is limited.</param>
/// <param name="Headroom">Set if the state is ok and work is arriving.</param>
/// <param name="Score">The percentage of the objectives with data that hold. Null if none has data.</param>
/// <param name="BaselineSavedAt">Null if no baseline is saved.</param>
/// <param name="TuningSteps">The auto-tuner's last 20 steps, newest first.</param>
sealed record Advice(
    DateTime At,
    string State,
    string Summary,
    Bottleneck? Bottleneck,
    Headroom? Headroom,
    int? Score,
    IReadOnlyList<Objective> Objectives,
    DateTime? BaselineSavedAt,
    IReadOnlyList<CostTrend> Trends,
    IReadOnlyList<SpaceForecast> Forecasts,
    IReadOnlyList<TuningStep> TuningSteps
);

/// <param name="Kind">
/// kafka, postgres, influxdb, rabbitmq, cpu, memory, python_workers, hot_partition, tenant, batch_size, linger,
/// concurrency or consumer_stopped.
/// </param>
/// <param name="Change">The one change that would help most.</param>
/// <param name="Setting">The setting to change, if that is the advice.</param>
/// <param name="Value">Its new value.</param>
/// <param name="Process">The machine's name and the id of the process that the evidence comes from.</param>
sealed record Bottleneck(
    string Kind,
    string Summary,
    IReadOnlyList<string> Evidence,
    string Change,
    string? Setting = null,
    string? Value = null,
    string? Process = null
);

/// <param name="Factor">A cautious estimate of how many times the current load the pipeline can take.</param>
/// <param name="Resource">The busiest resource, which the estimate is based on.</param>
/// <param name="Use">How busy it is, from 0 to 1.</param>
sealed record Headroom(double Factor, string Resource, double Use, double EventsPerS);

/// <param name="Target">The share that is required, from 0 to 1.</param>
/// <param name="Actual">The share in the last hour. Null if there was nothing to measure.</param>
sealed record Objective(string Name, string Description, double Target, double? Actual)
{
    public bool? Holds => Actual is null ? null : Actual >= Target;
}

/// <summary>A cost now and earlier, at the same load. Less is better.</summary>
/// <param name="Against">baseline or previous_version.</param>
/// <param name="Roles">The roles of the processes that are compared.</param>
/// <param name="Change">The relative change: 0.22 means 22% more.</param>
sealed record CostTrend(
    string Against,
    string Roles,
    string Metric,
    string Unit,
    double Before,
    double Now,
    double Change,
    string Summary
);

/// <param name="Kind">disk_bytes, retention_bytes or retention_seconds.</param>
/// <param name="RunsOutAt">Null if that is unknown, or more than 10 years away.</param>
/// <param name="IsUrgent">Whether it runs out within a week. A disk needs an hour of history for that.</param>
sealed record SpaceForecast(
    string Kind,
    string Server,
    string? Address,
    DateTime? RunsOutAt,
    bool IsUrgent,
    string Summary
);
