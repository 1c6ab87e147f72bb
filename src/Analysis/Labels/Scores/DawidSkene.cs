namespace Pipeline.Analysis.Labels.Scores;

/// <summary>
/// Models the errors of each worker. An implementation runs the first round in its constructor, using each class's
/// share of a task's votes as the probability of that class.
/// </summary>
interface IWorkerModel
{
    /// <summary>Estimates the tasks' classes (E step), and then updates the model from them (M step).</summary>
    /// <returns>The largest change of any of a worker's probabilities.</returns>
    double RunRound();

    /// <param name="tasks">Receives each task's most probable class. The lowest class number wins a tie.</param>
    /// <param name="voteProbabilities">Receives the probability that each vote is right.</param>
    void Estimate((int Class, double Probability)[] tasks, double[] voteProbabilities);
}

/// <summary>
/// Estimates each task's true class together with each worker's errors, by expectation maximization (Dawid and Skene,
/// 1979).
/// </summary>
sealed class DawidSkene
{
    public const int RoundsDefault = 100;

    public const string Auto = "auto";

    /// <summary>Probabilities closer than this count as equal in the checks for convergence and for ties.</summary>
    public const double Tolerance = 1e-6;

    readonly Votes _votes;
    readonly (int Class, double Probability)[] _tasks;
    readonly double[] _voteProbabilities;

    DawidSkene(Votes votes, int maxRounds, string preferredModel, CancellationToken cancellationToken)
    {
        // Classes and workers without votes, such as those that occur only in gold labels, must not affect the result.
        var (answers, classes) = RenumberWithoutGaps(votes.Answers, votes.AnswerCount);
        var (workers, voters) = RenumberWithoutGaps(votes.Workers, votes.WorkerCount);
        var used = new Votes(votes.Starts, workers, answers, voters.Length, classes.Length);
        var prefersMatrices =
            preferredModel == Auto ? ConfusionModel.HasEnoughVotes(used) : preferredModel == ConfusionModel.Name;
        (_votes, Model) = (
            votes,
            prefersMatrices && ConfusionModel.Fits(used) ? ConfusionModel.Name : OneCoinModel.Name
        );
        IWorkerModel model = Model == ConfusionModel.Name ? new ConfusionModel(used) : new OneCoinModel(used);
        for (Rounds = 1; Rounds < maxRounds && !HasConverged; Rounds++)
        {
            cancellationToken.ThrowIfCancellationRequested();
            HasConverged = model.RunRound() < Tolerance;
        }
        (_tasks, _voteProbabilities) = (new (int, double)[votes.TaskCount], new double[answers.Length]);
        model.Estimate(_tasks, _voteProbabilities);
        foreach (ref var task in _tasks.AsSpan())
            task.Class = classes[task.Class];
    }

    public string Model { get; }

    public int Rounds { get; }

    public bool HasConverged { get; }

    public static DawidSkene Fit(Votes votes, int maxRounds, CancellationToken cancellationToken) =>
        new(votes, maxRounds, Auto, cancellationToken);

    public static DawidSkene Fit(
        Votes votes,
        int maxRounds,
        string preferredModel,
        CancellationToken cancellationToken
    ) => new(votes, maxRounds, preferredModel, cancellationToken);

    public (int Class, double Probability) Predict(int task) => _tasks[task];

    /// <param name="other">A class that has a vote on the task.</param>
    /// <returns>The most probable class, its probability, and the probability of <paramref name="other"/>.</returns>
    public (int Class, double Probability, double OtherProbability) Predict(int task, int other)
    {
        var vote = Array.IndexOf(_votes.Answers, other, _votes.Starts[task], _votes.CountOf(task));
        return (_tasks[task].Class, _tasks[task].Probability, _voteProbabilities[vote]);
    }

    /// <summary>The probability that a vote is right.</summary>
    public double ProbabilityOf(int vote) => _voteProbabilities[vote];

    /// <returns>The renumbered values, which keep their sort order, and a map from new to old numbers.</returns>
    static (int[] Numbers, int[] Originals) RenumberWithoutGaps(int[] numbers, int count)
    {
        var isUsed = new bool[count];
        foreach (var number in numbers)
            isUsed[number] = true;
        int[] used = [.. Enumerable.Range(0, count).Where(number => isUsed[number])];
        return (used.Length == count ? numbers : Array.ConvertAll(numbers, n => Array.BinarySearch(used, n)), used);
    }
}
