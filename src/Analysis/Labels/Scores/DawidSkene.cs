namespace Pipeline.Analysis.Labels.Scores;

/// <summary>
/// Estimates each task's true class together with each worker's confusion matrix, by expectation maximization (Dawid
/// and Skene, 1979). It starts from the shares of the votes.
/// </summary>
sealed class DawidSkene
{
    public const int RoundsDefault = 100;

    /// <summary>Keeps one vote from ruling out a class.</summary>
    const double CountMin = 1e-10;

    readonly Votes _votes;
    readonly int _classes;

    /// <summary>By worker, given class and true class.</summary>
    readonly double[] _logConfusion;
    readonly double[] _logPriors;

    DawidSkene(Votes votes)
    {
        (_votes, _classes) = (votes, votes.AnswerCount);
        (_logConfusion, _logPriors) = (new double[votes.WorkerCount * _classes * _classes], new double[_classes]);
    }

    /// <returns>Null if there are too many classes.</returns>
    public static DawidSkene? Fit(Votes votes, int rounds, CancellationToken cancellationToken)
    {
        if ((double)votes.WorkerCount * votes.AnswerCount * votes.AnswerCount > 4e6)
            return null;
        var model = new DawidSkene(votes);
        for (var round = 0; round < rounds; round++)
        {
            cancellationToken.ThrowIfCancellationRequested();
            model.RunRound(fromShares: round == 0);
        }
        return model;
    }

    /// <returns>The most probable class, its probability, and the probability of <paramref name="other"/>.</returns>
    public (int Class, double Probability, double OfOther) Predict(int task, int other)
    {
        var posterior = new double[_classes];
        Posterior(task, posterior);
        return (Array.IndexOf(posterior, posterior.Max()), posterior.Max(), posterior[other]);
    }

    int Row(int vote) => ((_votes.Workers[vote] * _classes) + _votes.Answers[vote]) * _classes;

    void Posterior(int task, double[] posterior)
    {
        _logPriors.CopyTo(posterior, 0);
        for (var vote = _votes.Starts[task]; vote < _votes.Starts[task + 1]; vote++)
        for (var c = 0; c < _classes; c++)
            posterior[c] += _logConfusion[Row(vote) + c];
        var (max, sum) = (posterior.Max(), 0.0);
        for (var c = 0; c < _classes; c++)
            sum += posterior[c] = Math.Exp(posterior[c] - max);
        for (var c = 0; c < _classes; c++)
            posterior[c] /= sum;
    }

    void RunRound(bool fromShares)
    {
        var (counts, priors, posterior) = (
            new double[_logConfusion.Length],
            new double[_classes],
            new double[_classes]
        );
        for (var task = 0; task < _votes.TaskCount; task++)
        {
            Array.Clear(posterior);
            if (fromShares)
                foreach (var answer in _votes.Answers.AsSpan(_votes.Of(task)))
                    posterior[answer] += 1.0 / _votes.CountOf(task);
            else
                Posterior(task, posterior);
            for (var c = 0; c < _classes; c++)
            {
                priors[c] += posterior[c];
                for (var vote = _votes.Starts[task]; vote < _votes.Starts[task + 1]; vote++)
                    counts[Row(vote) + c] += posterior[c];
            }
        }
        for (var c = 0; c < _classes; c++)
        {
            _logPriors[c] = Math.Log(priors[c] / _votes.TaskCount);
            for (var first = c; first < counts.Length; first += _classes * _classes)
            {
                var sum = 0.0;
                for (var given = 0; given < _classes; given++)
                    sum += counts[first + (given * _classes)] += CountMin;
                for (var given = 0; given < _classes; given++)
                    _logConfusion[first + (given * _classes)] = Math.Log(counts[first + (given * _classes)] / sum);
            }
        }
    }
}
