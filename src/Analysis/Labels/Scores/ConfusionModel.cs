using System.Numerics.Tensors;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Runtime.Intrinsics;
using Block = System.Runtime.Intrinsics.Vector256<double>;

namespace Pipeline.Analysis.Labels.Scores;

/// <summary>
/// Dawid and Skene's model: a confusion matrix for each worker. A <em>row</em> has a number for each true class, in
/// blocks of four for SIMD. The classes that pad the last block have a prior of 0.
/// </summary>
sealed class ConfusionModel : IWorkerModel
{
    public const string Name = "confusion_matrix";

    const int ClassesMax = 32,
        CellsMax = 2_000_000;

    /// <summary>Added to every count, so that one vote can't rule out a class.</summary>
    const double CountMin = 1e-10;

    /// <summary>Every probability is above 1e-17, so a prior times this many can't underflow.</summary>
    const int FactorsMax = 16;

    readonly Votes _votes;

    /// <summary>A row for each worker and given class: its probability, and its expected count in this round.</summary>
    readonly Block[] _confusion,
        _counts;

    /// <summary>One row each.</summary>
    readonly Block[] _priors,
        _classCounts,
        _weights;

    /// <summary>Where each vote's row starts in <see cref="_confusion"/>.</summary>
    readonly int[] _rows;

    /// <summary>The rows of all tasks with the same number of votes. Loops of equal length are much faster.</summary>
    readonly SortedDictionary<int, List<int>> _rowsByVotes = [];

    public ConfusionModel(Votes votes)
    {
        var blocks = (votes.AnswerCount + Block.Count - 1) / Block.Count;
        (_votes, _rows) = (votes, new int[votes.Answers.Length]);
        (_priors, _classCounts, _weights) = (new Block[blocks], new Block[blocks], new Block[blocks]);
        _confusion = new Block[votes.WorkerCount * votes.AnswerCount * blocks];
        _counts = new Block[_confusion.Length];
        for (var vote = 0; vote < _rows.Length; vote++)
            _rows[vote] = ((votes.Workers[vote] * votes.AnswerCount) + votes.Answers[vote]) * blocks;
        var tally = Numbers(_weights);
        for (var task = 0; task < votes.TaskCount; task++)
        {
            var rows = _rows.AsSpan(votes.Of(task));
            if (!_rowsByVotes.TryGetValue(rows.Length, out var group))
                _rowsByVotes[rows.Length] = group = [];
            group.AddRange(rows);
            tally.Clear();
            foreach (var answer in votes.Answers.AsSpan(votes.Of(task)))
                tally[answer]++;
            AddCounts(rows, 1.0 / rows.Length);
        }
        Maximize();
    }

    /// <summary>Whether the matrices are small enough. They grow with the square of the number of classes.</summary>
    public static bool Fits(Votes votes) => votes.AnswerCount <= ClassesMax && Cells(votes) <= CellsMax;

    /// <summary>With fewer compared votes than cells, the matrices fit noise and can overrule unanimous votes.</summary>
    public static bool HasEnoughVotes(Votes votes) =>
        Enumerable.Range(0, votes.TaskCount).Select(votes.CountOf).Where(count => count > 1).Sum() >= Cells(votes);

    /// <summary>Sets <paramref name="weights"/> in proportion to the probabilities of a task's classes.</summary>
    /// <param name="rows">The rows of the task's votes.</param>
    /// <returns>The sum of the weights.</returns>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static double Weigh(Block[] priors, Block[] confusion, ReadOnlySpan<int> rows, Block[] weights)
    {
        if (rows.Length > FactorsMax)
            return WeighByLogarithms(priors, confusion, rows, weights);
        var sum = Block.Zero;
        for (var block = 0; block < weights.Length; block++)
            sum += weights[block] = Multiply(priors[block], confusion, rows, block);
        return Vector256.Sum(sum);
    }

    public double RunRound()
    {
        foreach (var (votesPerTask, rows) in _rowsByVotes)
            Expect(CollectionsMarshal.AsSpan(rows), votesPerTask);
        return Maximize();
    }

    public (int Class, double Probability) Estimate(int task, Span<double> ofVotes)
    {
        var sum = Weigh(_priors, _confusion, _rows.AsSpan(_votes.Of(task)), _weights);
        var weights = Numbers(_weights);
        for (var i = 0; i < ofVotes.Length; i++)
            ofVotes[i] = weights[_votes.Answers[_votes.Starts[task] + i]] / sum;
        var best = 0;
        for (var c = 1; c < _votes.AnswerCount; c++)
            if (weights[c] > weights[best] + (DawidSkene.Tolerance * sum))
                best = c;
        return (best, weights[best] / sum);
    }

    static long Cells(Votes votes) => (long)votes.WorkerCount * votes.AnswerCount * votes.AnswerCount;

    static Span<double> Numbers(Span<Block> row) => MemoryMarshal.Cast<Block, double>(row);

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    static Block Multiply(Block product, Block[] confusion, ReadOnlySpan<int> rows, int block)
    {
        foreach (var row in rows)
            product *= confusion[row + block];
        return product;
    }

    static double WeighByLogarithms(Block[] priors, Block[] confusion, ReadOnlySpan<int> rows, Block[] weights)
    {
        for (var block = 0; block < weights.Length; block++)
        {
            weights[block] = Vector256.Log(priors[block]);
            for (var first = 0; first < rows.Length; first += FactorsMax)
            {
                var part = rows[first..Math.Min(first + FactorsMax, rows.Length)];
                weights[block] += Vector256.Log(Multiply(Block.One, confusion, part, block));
            }
        }
        var (max, sum) = (TensorPrimitives.Max<double>(Numbers(weights)), 0.0);
        foreach (ref var weight in Numbers(weights))
            sum += weight = Math.Exp(weight - max);
        return sum;
    }

    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    void Expect(ReadOnlySpan<int> rowsOfTasks, int votesPerTask)
    {
        for (var first = 0; first < rowsOfTasks.Length; first += votesPerTask)
        {
            var rows = rowsOfTasks.Slice(first, votesPerTask);
            AddCounts(rows, 1 / Weigh(_priors, _confusion, rows, _weights));
        }
    }

    /// <param name="scale">Turns <see cref="_weights"/> into probabilities.</param>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    void AddCounts(ReadOnlySpan<int> rows, double scale)
    {
        var (weights, counts) = (_weights, _counts);
        for (var block = 0; block < weights.Length; block++)
        {
            var probabilities = weights[block] * scale;
            _classCounts[block] += probabilities;
            foreach (var row in rows)
                counts[row + block] += probabilities;
        }
    }

    /// <summary>Turns the counts into probabilities, and clears them.</summary>
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    double Maximize()
    {
        for (var c = 0; c < _votes.AnswerCount; c++)
            Numbers(_priors)[c] = (Numbers(_classCounts)[c] + CountMin) / _votes.TaskCount;
        var (blocks, matrixSize, change) = (_priors.Length, _priors.Length * _votes.AnswerCount, Block.Zero);
        for (var matrix = 0; matrix < _counts.Length; matrix += matrixSize)
        for (var column = matrix; column < matrix + blocks; column++)
        {
            var sum = Block.Zero;
            for (var i = column; i < matrix + matrixSize; i += blocks)
                sum += _counts[i] += Vector256.Create(CountMin);
            for (var i = column; i < matrix + matrixSize; i += blocks)
            {
                var probabilities = _counts[i] / sum;
                change = Vector256.MaxNative(change, Vector256.Abs(probabilities - _confusion[i]));
                (_confusion[i], _counts[i]) = (probabilities, Block.Zero);
            }
        }
        Array.Clear(_classCounts);
        return Math.Max(Math.Max(change[0], change[1]), Math.Max(change[2], change[3]));
    }
}
