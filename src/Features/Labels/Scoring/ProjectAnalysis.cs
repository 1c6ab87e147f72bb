using Pipeline.Analysis.Labels.Scores;
using Pipeline.Contracts.Labels;
using Pipeline.Features.Labels.Agreement;

namespace Pipeline.Features.Labels.Scoring;

/// <summary>Computes everything that the Quality page shows. Only one question is in memory at a time.</summary>
static class ProjectAnalysis
{
    public static (ProjectAgreement Result, byte[] Consensus) Run(
        ProjectLabels project,
        CancellationToken cancellationToken
    )
    {
        var result = new ProjectAgreement { ImportedGoldLabels = project.ImportedGold };
        using var file = new ConsensusFile();
        var questions = QuestionBuilder.List(project);
        foreach (var (name, kind) in questions)
        {
            cancellationToken.ThrowIfCancellationRequested();
            var question = new QuestionBuilder(project, name, kind).Build();
            if (question.NotCompared > 0)
                result.NotCompared.Add(new(name, question.NotCompared));
            if (question.Votes.TaskCount == 0)
                continue;
            var pairs = question.Compare(cancellationToken);
            var consensus = new QuestionConsensus(project, question, pairs, cancellationToken);
            var people = new PeopleScores(question, pairs).Compute(project.Authors, questions.Count, cancellationToken);
            file.Add(consensus.Rows());
            result.Questions.Add(Summarize(question, pairs, consensus, people));
        }
        return (result, file.Complete());
    }

    static QuestionAgreement Summarize(
        Question question,
        PairScores pairs,
        QuestionConsensus consensus,
        List<PersonQuality> people
    )
    {
        var alpha =
            question.Kind == AnswerKind.Choices ? KrippendorffAlpha.Compute(pairs) : new(null, Reason: "not_choices");
        var (accuracy, model) = (consensus.Accuracy(), ScoreModel(question));
        var (compared, agreement) = (pairs.ComparedTasks.Count(), pairs.Agreement());
        return new QuestionAgreement
        {
            Question = question.Name,
            Kind = question.Kind.Name(),
            Verdict = Verdict(compared, question.Kind == AnswerKind.Choices ? alpha.Value : agreement),
            Labels = question.Votes.Answers.Length,
            TasksLabeled = question.Votes.TaskCount,
            TasksCompared = compared,
            TasksDisputed = pairs.ComparedTasks.Count(task => pairs.AgreementOf(task) < 1),
            TasksWithGold = question.Gold.Count(gold => gold != Question.NoAnswer),
            Agreement = agreement,
            Alpha = alpha.Value,
            AlphaLow = alpha.Low,
            AlphaHigh = alpha.High,
            AlphaReason = alpha.Reason,
            ConsensusAccuracy = accuracy.Consensus,
            DawidSkeneAccuracy = accuracy.DawidSkene,
            ModelAgreement = model.Agreement.ToScore(),
            ModelAccuracy = model.Accuracy.ToScore(),
            Classes = ClassUsage.Count(question),
            Confusions = ClassUsage.Confusions(question, pairs),
            People = people,
            Review = consensus.ReviewList(),
        };
    }

    /// <summary>These are Krippendorff's thresholds for alpha. For agreement, they are only a rule of thumb.</summary>
    static string Verdict(int tasksCompared, double? score) =>
        tasksCompared < 20 || score is null ? "too_little_data"
        : score >= 0.8 ? "high"
        : score >= 0.667 ? "moderate"
        : "low";

    static (ScoreSum Agreement, ScoreSum Accuracy) ScoreModel(Question question)
    {
        var (agreement, accuracy) = (new ScoreSum(), new ScoreSum());
        foreach (var (task, model) in question.Model.Index().Where(m => m.Item != Question.NoAnswer))
        {
            agreement += question
                .Votes.Answers[question.Votes.RangeOf(task)]
                .Average(vote => question.Score(model, vote));
            if (question.Gold[task] != Question.NoAnswer)
                accuracy += question.Score(model, question.Gold[task]);
        }
        return (agreement, accuracy);
    }
}
