namespace Pipeline.Features.Statistics.Insights;

/// <summary>Advice that applies when one metric crosses a threshold.</summary>
/// <param name="Name">Also the name of its threshold in the metric definitions.</param>
/// <param name="Above">True if it fires above the threshold, false if below.</param>
sealed record RecommendationRule(string Name, string Metric, bool Above, double Threshold, string Text)
{
    /// <summary>All rules. They suggest what to check and don't judge a person.</summary>
    public static IReadOnlyList<RecommendationRule> All { get; } =
    [
        new(
            "slow_load",
            "load_p95_ms",
            true,
            3000,
            "At least one load in twenty is slow. Check the file sizes and the network."
        ),
        new(
            "slow_frame_switch",
            "frame_switch_p95_ms",
            true,
            500,
            "Switching frames is sometimes slow. Check preloading and caching."
        ),
        new(
            "slow_save",
            "save_p95_ms",
            true,
            2000,
            "Saving is sometimes slow. Check the server and how much is saved at once."
        ),
        new(
            "low_fps",
            "fps_p5",
            false,
            20,
            "The display sometimes stutters. Check the graphics card and the number of objects shown."
        ),
        new(
            "failed_saves",
            "save_success_rate",
            false,
            0.98,
            "Some saves fail, so work may be lost. Check their errors first."
        ),
        new(
            "failed_annotations",
            "success_rate",
            false,
            0.95,
            "Some annotations fail. Check their errors and the tool's validation rules."
        ),
        new(
            "many_errors",
            "errors_per_hour",
            true,
            2,
            "The tool reports many errors. Start with the most frequent message."
        ),
        new(
            "much_undo",
            "undo_rate",
            true,
            0.25,
            "Many actions are undone. Check the tool's settings and look for shortcuts that are pressed by mistake."
        ),
        new(
            "much_rework",
            "rework_rate",
            true,
            0.3,
            "Many objects are changed after they were saved. Check the annotation guidelines."
        ),
        new(
            "tasks_returned",
            "first_pass_rate",
            false,
            0.7,
            "Many tasks are resubmitted or changed after submission. Check what reviewers correct."
        ),
        new(
            "model_corrected",
            "assist_edit_rate",
            true,
            0.5,
            "Most of the model's suggestions are edited. Drawing from scratch may be faster, or the model may need more training."
        ),
        new(
            "long_idle",
            "idle_ratio",
            true,
            0.5,
            "More than half of the session time is idle. Check wait times and how tasks are assigned."
        ),
    ];

    /// <summary>The condition, as the response shows it.</summary>
    public string Formula =>
        string.Create(System.Globalization.CultureInfo.InvariantCulture, $"{Metric} {(Above ? '>' : '<')} {Threshold}");

    /// <summary>A rule doesn't fire if its metric has no value.</summary>
    public AppliedRule Apply(MetricValues values)
    {
        var metric = MetricCatalog.Find(Metric)!;
        var value = metric.Of(values);
        return new AppliedRule(
            Name,
            Metric,
            metric.Unit,
            value,
            Threshold,
            Formula,
            Above ? value > Threshold : value < Threshold,
            Text
        );
    }
}

/// <param name="Value">Null if there is no data. The rule then doesn't fire.</param>
/// <param name="Formula">The condition under which the rule fires.</param>
sealed record AppliedRule(
    string Name,
    string Metric,
    string Unit,
    double? Value,
    double Threshold,
    string Formula,
    bool Fires,
    string Text
);
