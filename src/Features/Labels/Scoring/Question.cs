using Pipeline.Analysis.Labels.Scores;
using Pipeline.Contracts.Labels;

namespace Pipeline.Features.Labels.Scoring;

/// <summary>A project's answers to one question. The workers are <see cref="ProjectLabels.Authors"/>.</summary>
/// <param name="Tasks">For each task of <paramref name="Votes"/>, its index in <see cref="ProjectLabels.Tasks"/>.</param>
sealed record Question(string Name, AnswerKind Kind, Votes Votes, int[] Tasks)
{
    public const int NoAnswer = -1;

    /// <summary>For choices: the answers by their numbers.</summary>
    public required string[][] Classes { get; init; }

    /// <summary>For spans and boxes: the answers by their numbers.</summary>
    public required List<RegionSet> RegionSets { get; init; }

    /// <summary>For each task, an answer or <see cref="NoAnswer"/>.</summary>
    public required int[] Gold { get; init; }

    /// <inheritdoc cref="Gold"/>
    public required int[] Model { get; init; }

    /// <summary>For each vote, whether its task has gold that doesn't come from the same person or submission.</summary>
    public required bool[] HasIndependentGold { get; init; }

    /// <summary>The parts of people's answers that were left out.</summary>
    public required long NotCompared { get; init; }

    public double Score(int a, int b) =>
        a == b ? 1
        : Kind == AnswerKind.Choices ? 0
        : RegionSets[a].Score(RegionSets[b]);

    public PairScores Compare(CancellationToken cancellationToken) =>
        Kind == AnswerKind.Choices
            ? PairScores.FromChoices(Votes)
            : PairScores.FromRegions(Votes, RegionSets, cancellationToken);
}
