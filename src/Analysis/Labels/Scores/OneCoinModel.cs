namespace Pipeline.Analysis.Labels.Scores;

/// <summary>
/// The model for many classes or few votes: each worker has one accuracy, and all classes and errors are equally
/// likely. Its time and memory grow only with the number of votes.
/// </summary>
sealed class OneCoinModel : IWorkerModel
{
    public const string Name = "one_coin";

    readonly Votes _votes;

    /// <summary>Indexed by worker. A vote adds its worker's log odds to the score of its class.</summary>
    readonly double[] _accuracies,
        _logOdds,
        _correct,
        _compared;

    /// <summary>The current task's scores, indexed by class. They are reset to zero after each task.</summary>
    readonly double[] _scores;

    /// <summary>
    /// For each vote, the number of votes on its task with the same answer (including itself), and the probability that
    /// it is right.
    /// </summary>
    readonly double[] _equalVotes,
        _voteProbabilities;

    public OneCoinModel(Votes votes)
    {
        (_votes, _scores) = (votes, new double[votes.AnswerCount]);
        (_accuracies, _logOdds) = (new double[votes.WorkerCount], new double[votes.WorkerCount]);
        (_correct, _compared) = (new double[votes.WorkerCount], new double[votes.WorkerCount]);
        (_equalVotes, _voteProbabilities) = (new double[votes.Answers.Length], new double[votes.Answers.Length]);
        var pairs = PairScores.FromChoices(votes);
        for (var task = 0; task < votes.TaskCount; task++)
        for (var vote = votes.Starts[task]; vote < votes.Starts[task + 1]; vote++)
        {
            _equalVotes[vote] = pairs.SumOf(vote) + 1;
            _voteProbabilities[vote] = _equalVotes[vote] / votes.CountOf(task);
        }
        Maximize();
    }

    public double RunRound()
    {
        for (var task = 0; task < _votes.TaskCount; task++)
            Estimate(task, _voteProbabilities.AsSpan(_votes.RangeOf(task)));
        return Maximize();
    }

    public void Estimate((int Class, double Probability)[] tasks, double[] voteProbabilities)
    {
        for (var task = 0; task < tasks.Length; task++)
            tasks[task] = Estimate(task, voteProbabilities.AsSpan(_votes.RangeOf(task)));
    }

    (int Class, double Probability) Estimate(int task, Span<double> voteProbabilities)
    {
        var answers = _votes.Answers.AsSpan(_votes.RangeOf(task));
        var (first, max) = (_votes.Starts[task], 0.0);
        for (var i = 0; i < answers.Length; i++)
            max = double.MaxNative(max, _scores[answers[i]] += _logOdds[_votes.Workers[first + i]]);
        // Start as if no class had a vote, and then correct the sum once for each class that has one.
        var withoutVotes = Math.Exp(-max);
        var (sum, best) = (_votes.AnswerCount * withoutVotes, int.MaxValue);
        for (var i = 0; i < answers.Length; i++)
        {
            voteProbabilities[i] = Math.Exp(_scores[answers[i]] - max);
            sum += (voteProbabilities[i] - withoutVotes) / _equalVotes[first + i];
            if (voteProbabilities[i] > 1 - DawidSkene.Tolerance)
                best = Math.Min(best, answers[i]);
        }
        // Rounding errors must not lead to a probability above 1.
        sum = Math.Max(1, sum);
        for (var i = 0; i < answers.Length; i++)
            (voteProbabilities[i], _scores[answers[i]]) = (voteProbabilities[i] / sum, 0);
        return (best, 1 / sum);
    }

    double Maximize()
    {
        // A prior of two correct votes in three keeps accuracies away from 0 and 1, and rates an unknown worker better
        // than chance.
        Array.Fill(_correct, 2);
        Array.Fill(_compared, 3);
        for (var task = 0; task < _votes.TaskCount; task++)
            if (_votes.CountOf(task) > 1)
                for (var vote = _votes.Starts[task]; vote < _votes.Starts[task + 1]; vote++)
                {
                    _correct[_votes.Workers[vote]] += _voteProbabilities[vote];
                    _compared[_votes.Workers[vote]]++;
                }
        var change = 0.0;
        for (var worker = 0; worker < _votes.WorkerCount; worker++)
        {
            var accuracy = _correct[worker] / _compared[worker];
            change = Math.Max(change, Math.Abs(accuracy - _accuracies[worker]));
            _accuracies[worker] = accuracy;
            // A vote never counts against its class, so the best class always has a vote.
            _logOdds[worker] = Math.Max(0, Math.Log(accuracy * (_votes.AnswerCount - 1) / (1 - accuracy)));
        }
        return change;
    }
}
