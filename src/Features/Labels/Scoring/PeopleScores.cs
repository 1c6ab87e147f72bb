using MathNet.Numerics.Distributions;
using Pipeline.Analysis.Labels.Scores;
using Pipeline.Features.Labels.Agreement;

namespace Pipeline.Features.Labels.Scoring;

/// <summary>Each person's agreement and accuracy on one question, and whether they need help.</summary>
sealed class PeopleScores(Question question, PairScores pairs)
{
    const int EvidenceTasksMin = 20;

    const double GapMin = 0.1;

    /// <summary>The accepted risk of naming anyone in the project by chance.</summary>
    const double FalseAlarmRisk = 0.01;

    readonly Votes _votes = question.Votes;
    readonly Person[] _people = [.. Enumerable.Range(0, question.Votes.WorkerCount).Select(_ => new Person())];

    /// <summary>The scores of the tasks that have two votes.</summary>
    readonly Dictionary<(int Worker, int Partner), ScoreSum> _partners = [];

    /// <param name="questions">The number of questions that share the risk.</param>
    /// <returns>Those who need help first, and then by the upper bound of their score.</returns>
    public List<PersonQuality> Compute(
        IReadOnlyList<LabelAuthor> authors,
        int questions,
        CancellationToken cancellationToken
    )
    {
        foreach (var worker in _votes.Workers)
            _people[worker].Labels++;
        foreach (var task in pairs.ComparedTasks)
            AddAgreement(task);
        AddPartnerBaselines();
        for (var task = 0; task < _votes.TaskCount; task++)
            if (question.Gold[task] != Question.NoAnswer)
                AddAccuracy(task, cancellationToken);
        var z = -Normal.InvCDF(0, 1, FalseAlarmRisk / (2.0 * questions * _people.Length));
        return
        [
            .. _people
                .Zip(authors, (person, author) =>
                    new PersonQuality(
                        author.UserId,
                        person.Labels,
                        author.FirstLabelAt,
                        author.LastLabelAt,
                        person.Agreement.ToScore(),
                        person.Accuracy.ToScore(),
                        person.NeedsHelp(z)
                    )
                )
                .Where(person => person.Labels > 0)
                .OrderBy(person => person.NeedsHelp is null)
                .ThenBy(person =>
                    new[] { person.Accuracy, person.Agreement }.FirstOrDefault(s => s?.HasEnoughData == true)?.High ?? 2
                )
                .ThenBy(person => person.UserId, StringComparer.Ordinal),
        ];
    }

    void AddAgreement(int task)
    {
        var (first, others, total) = (_votes.Starts[task], _votes.CountOf(task) - 1, pairs.TotalOf(task));
        for (var vote = first; vote <= first + others; vote++)
        {
            var (person, score) = (_people[_votes.Workers[vote]], pairs.SumOf(vote) / others);
            person.Agreement += score;
            if (others > 1)
                person.WithPeers.Add(new(score, 1), (total - (2 * pairs.SumOf(vote))) / others / (others - 1));
            else
            {
                var key = (_votes.Workers[vote], _votes.Workers[vote == first ? first + 1 : first]);
                _partners[key] = _partners.GetValueOrDefault(key) + score;
            }
        }
    }

    void AddPartnerBaselines()
    {
        foreach (var ((worker, partner), together) in _partners)
        {
            var all = _people[partner].Agreement;
            if (
                new ScoreSum(all.Sum - together.Sum, all.Tasks - together.Tasks) is { Tasks: >= EvidenceTasksMin } apart
            )
                // These are other tasks, and there may be few, so allow for one standard error.
                _people[worker].WithPeers.Add(together, apart.Bound(-1));
        }
    }

    void AddAccuracy(int task, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        for (var vote = _votes.Starts[task]; vote < _votes.Starts[task + 1]; vote++)
            _people[_votes.Workers[vote]].HasOwnGold |= !question.HasIndependentGold[vote];
        var scores = Enumerable
            .Range(_votes.Starts[task], _votes.CountOf(task))
            .Where(vote => question.HasIndependentGold[vote])
            .Select(vote =>
                (Worker: _votes.Workers[vote], Score: question.Score(_votes.Answers[vote], question.Gold[task]))
            )
            .ToList();
        var total = scores.Sum(s => s.Score);
        foreach (var (worker, score) in scores)
        {
            _people[worker].Accuracy += score;
            if (scores.Count > 1)
                _people[worker].OnGold.Add(new(score, 1), (total - score) / (scores.Count - 1));
        }
    }

    sealed class Person
    {
        public int Labels { get; set; }

        public ScoreSum Agreement { get; set; }

        public ScoreSum Accuracy { get; set; }

        /// <summary>Their best labels may have become gold, and the rest would understate their accuracy.</summary>
        public bool HasOwnGold { get; set; }

        public Comparison WithPeers { get; } = new();

        public Comparison OnGold { get; } = new();

        /// <summary>Someone who disagrees with the others may be the one who is right.</summary>
        bool IsClearedByGold => OnGold.KeepsUp || Accuracy is { Tasks: >= ScoreSum.TasksMin, Mean: > 1 - GapMin };

        public HelpEvidence? NeedsHelp(double z) =>
            (HasOwnGold ? null : OnGold.Evidence("accuracy", z))
            ?? (IsClearedByGold ? null : WithPeers.Evidence("agreement", z));
    }

    /// <summary>A person's scores on the tasks that have a baseline.</summary>
    sealed class Comparison
    {
        ScoreSum _own;
        double _baselineSum;

        public bool KeepsUp => _own.Tasks >= ScoreSum.TasksMin && _own.Mean > Baseline - GapMin;

        double Baseline => _baselineSum / _own.Tasks;

        public void Add(ScoreSum own, double baseline)
        {
            _own = new(_own.Sum + own.Sum, _own.Tasks + own.Tasks);
            _baselineSum += baseline * own.Tasks;
        }

        public HelpEvidence? Evidence(string measure, double z) =>
            _own.Tasks >= EvidenceTasksMin && _own.Bound(z) <= Baseline - GapMin
                ? new(measure, _own.Mean, Baseline, _own.Tasks)
                : null;
    }
}
