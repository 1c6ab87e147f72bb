using Pipeline.Features.Labels.Scoring;

namespace Pipeline.Features.Labels.Agreement;

/// <summary>The label quality of a project, or of linked ones.</summary>
sealed record ProjectAgreement
{
    [Description("The project, and those that are linked with it.")]
    public List<LabeledProject> Projects { get; init; } = [];

    public bool HasLabels { get; init; }

    [Description("False while stored labels or changed settings are waiting to be analyzed.")]
    public bool IsCurrent { get; init; }

    [Description("Null until the first analysis has finished.")]
    public DateTime? ComputedAt { get; init; }

    [Description("Why the labels couldn't be analyzed.")]
    public string? Error { get; init; }

    [Description("The labels that count as gold only if imported_gold_confirmed is true.")]
    public int ImportedGoldLabels { get; init; }

    public bool ImportedGoldConfirmed { get; init; }

    public List<QuestionAgreement> Questions { get; init; } = [];

    [Description("What was left out of people's answers, by question and reason.")]
    public List<NotComparedCount> NotCompared { get; init; } = [];
}

sealed record LabeledProject(string ProjectId, string? ProjectName);

sealed record NotComparedCount
{
    public required string Question { get; init; }

    [Description("The answers, or for unsupported and other_kind their parts, such as polygons.")]
    public required long Count { get; set; }

    [Description("The answers of which nothing was compared. They aren't in the question's labels.")]
    public long Answers { get; set; }

    [Description("unsupported, other_kind, blank, not_a_number, replaced, same_user, system_user or deleted.")]
    public string Reason { get; init; } = NotComparedReason.Unsupported.Code;

    public string Detail { get; init; } = NotComparedReason.Unsupported.Detail;
}

/// <param name="Projects">Their questions have no classes, confusions or review list, and only people who need help.</param>
sealed record AgreementOverview(List<ProjectAgreement> Projects);

/// <summary>New fields must not be required, because stored results lack them.</summary>
sealed record QuestionAgreement
{
    public required string Question { get; init; }

    [Description("choices, spans or boxes.")]
    public required string Kind { get; init; }

    [Description("The scale on which choices were compared: nominal, ordinal or interval. Null for spans and boxes.")]
    public string? Scale { get; init; }

    [Description("False if the scale is the one that a lead has chosen.")]
    public bool IsScaleDetected { get; init; }

    [Description("Whether most answers are numbers, which an ordinal or interval scale needs.")]
    public bool HasNumbers { get; init; }

    [Description("Set if numbers were compared as classes by default, or if the chosen scale couldn't be used.")]
    public string? ScaleNote { get; init; }

    [Description(
        "By alpha for choices, and by agreement_non_empty for spans and boxes: high from 0.8, "
            + "moderate from 0.667, or low. If choices have empty tasks, the lower of the two counts. "
            + "too_little_data with only one class, or with too few compared tasks that aren't empty."
    )]
    public required string Verdict { get; init; }

    [Description("The answers that count: each person's latest one for each task.")]
    public required int Labels { get; init; }

    public required int TasksLabeled { get; init; }

    [Description("The tasks that at least two people have answered.")]
    public required int TasksCompared { get; init; }

    [Description("The compared tasks whose answers differ.")]
    public required int TasksDisputed { get; init; }

    public required int TasksWithGold { get; init; }

    [Description("The mean score of a task's pairs of answers, averaged over the compared tasks. From 0 to 1.")]
    public required double? Agreement { get; init; }

    [Description("The compared tasks on which at least one person gave a class, a span or a box.")]
    public int? TasksNonEmpty { get; init; }

    [Description("The agreement on tasks_non_empty.")]
    public double? AgreementNonEmpty { get; init; }

    [Description("Krippendorff's alpha on the question's scale: 1 is perfect agreement and 0 is chance.")]
    public required double? Alpha { get; init; }

    [Description("The lower bound of alpha's 95% interval.")]
    public required double? AlphaLow { get; init; }

    public required double? AlphaHigh { get; init; }

    [Description("Why alpha is null: no_overlap, one_class or not_choices.")]
    public required string? AlphaReason { get; init; }

    [Description("The score of the consensus against gold. The consensus is the majority class or the median rating.")]
    public required LabelScore? ConsensusAccuracy { get; init; }

    public required LabelScore? DawidSkeneAccuracy { get; init; }

    [Description("The score of the latest prediction against people's answers.")]
    public required LabelScore? ModelAgreement { get; init; }

    public required LabelScore? ModelAccuracy { get; init; }

    [Description("The 200 most used classes.")]
    public required List<ClassCount> Classes { get; init; }

    [Description("The 20 pairs of classes that are confused most often. Empty for ratings.")]
    public required List<ClassConfusion> Confusions { get; init; }

    [Description("Those who need help first, and those with too little data last.")]
    public required List<PersonQuality> People { get; init; }

    [Description("The 100 least certain of the disputed tasks. The consensus download has all tasks in this order.")]
    public required List<ReviewTask> Review { get; init; }
}

/// <summary>A mean score from 0 to 1, with its 95% interval.</summary>
/// <param name="HasEnoughData">Whether it covers at least 10 tasks.</param>
sealed record LabelScore(double Value, double Low, double High, int Tasks, bool HasEnoughData);

sealed record ClassCount(string Class, int Count, double Share);

/// <param name="Tasks">The tasks on which someone used one of the classes where the consensus has the other.</param>
sealed record ClassConfusion(string Class, string OtherClass, int Tasks);

/// <param name="Agreement">With the other people. Null without a shared task.</param>
/// <param name="Accuracy">On gold. Null without a gold task.</param>
/// <param name="NeedsHelp">Null unless the evidence is strong.</param>
sealed record PersonQuality(
    string UserId,
    int Labels,
    DateTime FirstLabelAt,
    DateTime LastLabelAt,
    LabelScore? Agreement,
    LabelScore? Accuracy,
    HelpEvidence? NeedsHelp
)
{
    public string? UserName { get; init; }

    [Description("The person's mean annotating time per task in the project. Null if no time is known.")]
    public double? TimePerTaskS { get; init; }
}

/// <param name="Measure">accuracy or agreement.</param>
/// <param name="Baseline">What the others reach.</param>
sealed record HelpEvidence(string Measure, double Value, double Baseline, int Tasks);

/// <param name="Choices">The five most frequent answers, the consensus first. Empty for spans and boxes.</param>
sealed record ReviewTask(
    string ProjectId,
    string TaskId,
    int Labels,
    double Agreement,
    double Certainty,
    bool IsTied,
    List<ClassCount> Choices
);
