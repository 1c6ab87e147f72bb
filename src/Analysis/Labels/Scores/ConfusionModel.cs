using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Runtime.Intrinsics;
using Block = System.Runtime.Intrinsics.Vector256<double>;

namespace Pipeline.Analysis.Labels.Scores;

/// <summary>
/// Dawid and Skene's model: a confusion matrix for each worker. A <em>row</em> has a number for each true class, in
/// blocks of four for SIMD. The classes that pad the last block have a prior of 0. A list of rows is stored block
/// by block, so that a pass over one block stays in the CPU's cache.
/// </summary>
sealed class ConfusionModel : IWorkerModel
{
    public const string Name = "confusion_matrix";

    const int ClassesMax = 32,
        CellsMax = 2_000_000,
        CachedCellsMax = 65_536,
        LargeBatchSize = 50_000;

    /// <summary>Added to every count, so that one vote can't rule out a class.</summary>
    const double CountMin = 1e-10;

    readonly Votes _votes;
    readonly List<TaskBatch> _batches;

    /// <summary>The length of a row.</summary>
    readonly int _blocks;

    /// <summary>A row for each worker and given class: its probability, and its expected count in this round.</summary>
    readonly ArraySegment<double> _confusion,
        _counts;

    /// <summary>A row for each task of the current batch.</summary>
    readonly ArraySegment<double> _posteriors;

    readonly double[] _priors,
        _classCounts;

    public ConfusionModel(Votes votes)
    {
        (_votes, _blocks) = (votes, (votes.AnswerCount + Block.Count - 1) / Block.Count);
        (_priors, _classCounts) = (new double[_blocks * Block.Count], new double[_blocks * Block.Count]);
        _confusion = NewRows(votes.WorkerCount * votes.AnswerCount);
        _counts = NewRows(votes.WorkerCount * votes.AnswerCount);
        // If the matrices exceed the cache, a pass must be long enough to use each row several times.
        var batchSize = _counts.Count <= CachedCellsMax ? TaskBatch.SmallSize : LargeBatchSize;
        _posteriors = NewRows(batchSize);
        _batches = NewBatches(batchSize);
        _batches.ForEach(CountShares);
        Maximize();
    }

    /// <summary>Whether the matrices are small enough. They grow with the square of the number of classes.</summary>
    public static bool Fits(Votes votes) => votes.AnswerCount <= ClassesMax && Cells(votes) <= CellsMax;

    /// <summary>With fewer compared votes than cells, the matrices fit noise and can overrule unanimous votes.</summary>
    public static bool HasEnoughVotes(Votes votes)
    {
        var missing = Cells(votes);
        for (var task = 0; task < votes.TaskCount && missing > 0; task++)
            missing -= votes.CountOf(task) is > 1 and var count ? count : 0;
        return missing <= 0;
    }

    public double RunRound()
    {
        foreach (var batch in _batches)
        {
            batch.Estimate(Blocks(_priors), Blocks(_confusion), Blocks(_posteriors));
            Count(batch);
        }
        return Maximize();
    }

    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    public void Estimate((int Class, double Probability)[] tasks, double[] ofVotes)
    {
        Span<double> posterior = new double[_priors.Length];
        var posteriors = Blocks(_posteriors);
        foreach (var batch in _batches)
        {
            batch.Estimate(Blocks(_priors), Blocks(_confusion), Blocks(_posteriors));
            for (var i = 0; i < batch.Tasks.Count; i++)
            {
                for (var block = 0; block < _blocks; block++)
                    Blocks(posterior)[block] = posteriors[(block * batch.Tasks.Count) + i];
                var (task, best) = (batch.Tasks[i], 0);
                for (var c = 1; c < _votes.AnswerCount; c++)
                    if (posterior[c] > posterior[best] + DawidSkene.Tolerance)
                        best = c;
                tasks[task] = (best, posterior[best]);
                for (var vote = _votes.Starts[task]; vote < _votes.Starts[task + 1]; vote++)
                    ofVotes[vote] = posterior[_votes.Answers[vote]];
            }
        }
    }

    static long Cells(Votes votes) => (long)votes.WorkerCount * votes.AnswerCount * votes.AnswerCount;

    static Span<Block> Blocks(Span<double> rows) => MemoryMarshal.Cast<double, Block>(rows);

    /// <summary>The rows start at a cache line, because a block that spans two lines is slower.</summary>
    ArraySegment<double> NewRows(int count)
    {
        const int LineBytes = 64;
        var numbers = GC.AllocateArray<double>((count * _priors.Length) + (LineBytes / sizeof(double)), pinned: true);
        var skippedBytes = (int)(-Marshal.UnsafeAddrOfPinnedArrayElement(numbers, 0) & (LineBytes - 1));
        return new(numbers, skippedBytes / sizeof(double), count * _priors.Length);
    }

    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    List<TaskBatch> NewBatches(int size)
    {
        var (batches, openByVotes) = (new List<TaskBatch>(), new TaskBatch?[_votes.WorkerCount + 1]);
        for (var task = 0; task < _votes.TaskCount; task++)
        {
            ref var batch = ref openByVotes[_votes.CountOf(task)];
            if (batch is null || batch.Tasks.Count == size)
                batches.Add(batch = new(_votes.CountOf(task)));
            var rows = batch.Add(task);
            for (int i = 0, vote = _votes.Starts[task]; i < rows.Length; i++, vote++)
                rows[i] = (_votes.Workers[vote] * _votes.AnswerCount) + _votes.Answers[vote];
        }
        return batches;
    }

    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    void CountShares(TaskBatch batch)
    {
        var shares = _posteriors.AsSpan(0, batch.Tasks.Count * _priors.Length);
        shares.Clear();
        var share = 1.0 / _votes.CountOf(batch.Tasks[0]);
        for (var i = 0; i < batch.Tasks.Count; i++)
            foreach (var answer in _votes.Answers.AsSpan(_votes.Of(batch.Tasks[i])))
            {
                var (block, lane) = Math.DivRem(answer, Block.Count);
                shares[(((block * batch.Tasks.Count) + i) * Block.Count) + lane] += share;
            }
        Count(batch);
    }

    void Count(TaskBatch batch)
    {
        Span<Block> posteriors = Blocks(_posteriors),
            counts = Blocks(_counts),
            classCounts = Blocks(_classCounts);
        for (var block = 0; block < _blocks; block++)
            classCounts[block] += batch.CountBlock(
                posteriors[(block * batch.Tasks.Count)..],
                counts[(block * counts.Length / _blocks)..]
            );
    }

    /// <summary>Turns the counts into probabilities, and clears them.</summary>
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    double Maximize()
    {
        for (var c = 0; c < _votes.AnswerCount; c++)
            (_priors[c], _classCounts[c]) = ((_classCounts[c] + CountMin) / _votes.TaskCount, 0);
        Span<Block> confusion = Blocks(_confusion),
            counts = Blocks(_counts);
        var (classes, change) = (_votes.AnswerCount, Block.Zero);
        for (var first = 0; first < counts.Length; first += classes)
        {
            var sum = Block.Zero;
            for (var i = first; i < first + classes; i++)
                sum += counts[i] += Vector256.Create(CountMin);
            for (var i = first; i < first + classes; i++)
            {
                var probabilities = counts[i] / sum;
                change = Vector256.MaxNative(change, Vector256.Abs(probabilities - confusion[i]));
                (confusion[i], counts[i]) = (probabilities, Block.Zero);
            }
        }
        return Math.Max(Math.Max(change[0], change[1]), Math.Max(change[2], change[3]));
    }
}
