using System.Text.RegularExpressions;

namespace Pipeline.Features.Imports.Labels;

/// <summary>
/// Collects the questions of one import that are answered with ratings. The labels themselves don't show that: a rating
/// is stored as an ordinary choice such as 4, and a table's column <c>rating</c> is stored under the generic question
/// <c>label</c>.
/// </summary>
sealed partial class RatedQuestions
{
    const int QuestionsMax = 10_000;

    readonly HashSet<(string ProjectId, string Question)> _questions = [];

    /// <summary>Complete once the file has been read.</summary>
    public IReadOnlyCollection<(string ProjectId, string Question)> All => _questions;

    /// <summary>Whether the name of a column or a question has a word such as rating or score.</summary>
    public static bool IsRatingName(string name) => RatingName().IsMatch(name);

    /// <summary>Records that the tool or the column calls the question a rating or a number.</summary>
    public void Declare(string projectId, string question)
    {
        if (_questions.Count < QuestionsMax && !_questions.Contains((projectId, question)) && IdRules.IsValid(question))
            _questions.Add((projectId, question));
    }

    /// <summary>
    /// A word starts after a character that isn't a letter, or at a capital letter, as in qualityScore.
    /// </summary>
    [GeneratedRegex(
        @"((?<!\p{L})|(?<=\p{Ll})(?=\p{Lu}))(?i:ratings?|scores?|stars?|likert)(?!\p{Ll})|评分|打分|分数|得分|星级"
    )]
    private static partial Regex RatingName();
}
