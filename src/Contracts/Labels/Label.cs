namespace Pipeline.Contracts.Labels;

/// <summary>The purpose of a label. The numeric values are stored and must not change.</summary>
enum LabelRole : byte
{
    Annotation = 0,

    /// <summary>The correct answers, against which accuracy is measured.</summary>
    Gold = 1,

    /// <summary>
    /// An imported label that is marked as ground truth. The annotation tool may set that mark by default, so the label
    /// counts as gold only after a team lead confirms it.
    /// </summary>
    ImportedGold = 2,

    Model = 3,

    /// <summary>
    /// Removes the submission's earlier labels, or the user's earlier labels if there is no submission id.
    /// </summary>
    Withdrawal = 4,
}

/// <summary>The <c>data</c> of a label event: one submission for one annotation task.</summary>
sealed record Label(string TaskId, IReadOnlyList<LabelAnswer> Answers)
{
    /// <summary>The wildcard task id, for a withdrawal whose sender knows only the submission id.</summary>
    public const string AnyTask = "*";

    public LabelRole Role { get; init; }

    /// <summary>The submission's id. Labels that share it are versions of one submission.</summary>
    public string? SubmissionId { get; init; }

    /// <summary>A hash of the task's data, used to match tasks across linked projects.</summary>
    public string? TaskHash { get; init; }

    /// <summary>Whether the label covers only the questions in <see cref="Answers"/>.</summary>
    public bool IsPartial { get; init; }
}

enum AnswerKind : byte
{
    /// <summary>The answer has no choices, spans or boxes to compare.</summary>
    Other,
    Choices,
    Spans,
    Boxes,
}

/// <summary>The answer to one question.</summary>
sealed record LabelAnswer(string Question, AnswerKind Kind)
{
    public IReadOnlyList<string> Choices { get; init; } = [];

    /// <summary>The spans or boxes.</summary>
    public IReadOnlyList<LabelRegion> Regions { get; init; } = [];

    /// <summary>The number of parts that were omitted because they can't be compared, such as rotated boxes.</summary>
    public int NotCompared { get; init; }
}

/// <summary>A bounding box in any unit, or a text span represented as a box of height 1.</summary>
/// <param name="Class">Empty if the region has no class.</param>
readonly record struct LabelRegion(double X, double Y, double Width, double Height, string Class)
{
    /// <param name="end">The offset after the span's last character.</param>
    public static LabelRegion Span(double start, double end, string className) =>
        new(start, 0, end - start, 1, className);
}

/// <summary>The size limits of a label. For ids and question names, see <see cref="EventLimits"/>.</summary>
static class LabelLimits
{
    public const int AnswersMax = 100;

    /// <summary>The maximum number of choices, spans or boxes in one answer.</summary>
    public const int ItemsMax = 1000;

    public const int ClassCharactersMax = 256;

    /// <summary>The maximum absolute value of an offset, coordinate or size.</summary>
    public const double CoordinateMax = 1e12;
}
