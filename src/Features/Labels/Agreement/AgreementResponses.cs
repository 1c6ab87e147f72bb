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

    [Description("The parts of answers that were left out, such as polygons, rotated boxes and free text.")]
    public List<NotComparedCount> NotCompared { get; init; } = [];
}

sealed record LabeledProject(string ProjectId, string? ProjectName);

sealed record NotComparedCount(string Question, long Count);

/// <param name="Projects">Their questions have no classes, confusions or review list, and only people who need help.</param>
sealed record AgreementOverview(List<ProjectAgreement> Projects);

sealed record QuestionAgreement
{
    public required string Question { get; init; }

    [Description("choices, spans or boxes.")]
    public required string Kind { get; init; }

    [Description(
        "By alpha, or else by agreement: high from 0.8, moderate from 0.667, or low. "
            + "too_little_data with fewer than 20 compared tasks or only one class."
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

    [Description("Krippendorff's nominal alpha: 1 is perfect agreement and 0 is chance.")]
    public required double? Alpha { get; init; }

    [Description("The lower bound of alpha's 95% interval.")]
    public required double? AlphaLow { get; init; }

    public required double? AlphaHigh { get; init; }

    [Description("Why alpha is null: no_overlap, one_class or not_choices.")]
    public required string? AlphaReason { get; init; }

    [Description("The score of the consensus against gold. For choices, the consensus is the majority.")]
    public required LabelScore? ConsensusAccuracy { get; init; }

    public required LabelScore? DawidSkeneAccuracy { get; init; }

    [Description("The score of the latest prediction against people's answers.")]
    public required LabelScore? ModelAgreement { get; init; }

    public required LabelScore? ModelAccuracy { get; init; }

    [Description("The 200 most used classes.")]
    public required List<ClassCount> Classes { get; init; }

    [Description("The 20 pairs of classes that are confused most often.")]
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
