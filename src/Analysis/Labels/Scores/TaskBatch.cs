using System.Numerics.Tensors;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Runtime.Intrinsics;
using Block = System.Runtime.Intrinsics.Vector256<double>;

namespace Pipeline.Analysis.Labels.Scores;

/// <summary>
/// The inner loops of <see cref="ConfusionModel"/>, for a few tasks with the same number of votes. The CPU predicts
/// loops of equal length, and overlaps the work on several tasks.
/// </summary>
sealed class TaskBatch(int votesPerTask)
{
    public const int TasksMax = 64;

    /// <summary>Every probability is above 1e-17, so a prior times this many can't underflow.</summary>
    const int FactorsMax = 16;

    /// <summary>Where each vote's row starts in the matrices.</summary>
    readonly List<int> _rows = new(TasksMax * Math.Min(votesPerTask, FactorsMax));

    public List<int> Tasks { get; } = new(TasksMax);

    /// <returns>The rows of the task's votes, for the caller to set.</returns>
    public Span<int> Add(int task)
    {
        Tasks.Add(task);
        CollectionsMarshal.SetCount(_rows, _rows.Count + votesPerTask);
        return CollectionsMarshal.AsSpan(_rows)[^votesPerTask..];
    }

    /// <param name="posteriors">Receives a row for each task, with the probabilities of its classes.</param>
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    public void Estimate(ReadOnlySpan<Block> priors, ReadOnlySpan<Block> confusion, Span<Block> posteriors)
    {
        var blocks = priors.Length;
        if (votesPerTask <= FactorsMax)
            for (var block = 0; block < blocks; block++)
                MultiplyBlock(priors[block], confusion[block..], posteriors[block..], blocks);
        else
            for (var task = 0; task < Tasks.Count; task++)
                MultiplyByLogarithms(priors, confusion, task, posteriors.Slice(task * blocks, blocks));
        for (var task = 0; task < Tasks.Count; task++)
        {
            var row = posteriors.Slice(task * blocks, blocks);
            var sum = Block.Zero;
            foreach (var weights in row)
                sum += weights;
            sum = Vector256.Create(Vector256.Sum(sum));
            foreach (ref var weights in row)
                weights /= sum;
        }
    }

    /// <summary>Adds one block of each task's posterior to the rows of its votes. Both spans start at that block.</summary>
    /// <returns>The sum of those blocks.</returns>
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    public Block CountBlock(ReadOnlySpan<Block> posteriors, Span<Block> counts, int blocks)
    {
        var rows = CollectionsMarshal.AsSpan(_rows);
        var sum = Block.Zero;
        for (int first = 0, i = 0, votes = votesPerTask; first < rows.Length; first += votes, i += blocks)
        {
            var posterior = posteriors[i];
            sum += posterior;
            foreach (var row in rows.Slice(first, votes))
                counts[row] += posterior;
        }
        return sum;
    }

    [MethodImpl(MethodImplOptions.AggressiveOptimization | MethodImplOptions.NoInlining)]
    void MultiplyBlock(Block prior, ReadOnlySpan<Block> confusion, Span<Block> products, int blocks)
    {
        var rows = CollectionsMarshal.AsSpan(_rows);
        for (int first = 0, i = 0, votes = votesPerTask; first < rows.Length; first += votes, i += blocks)
            products[i] = Multiply(prior, confusion, rows.Slice(first, votes));
    }

    /// <summary>Scales the products so that the largest is 1.</summary>
    void MultiplyByLogarithms(ReadOnlySpan<Block> priors, ReadOnlySpan<Block> confusion, int task, Span<Block> products)
    {
        var rows = CollectionsMarshal.AsSpan(_rows).Slice(task * votesPerTask, votesPerTask);
        for (var block = 0; block < products.Length; block++)
        {
            products[block] = Vector256.Log(priors[block]);
            for (var first = 0; first < rows.Length; first += FactorsMax)
            {
                var part = rows[first..Math.Min(first + FactorsMax, rows.Length)];
                products[block] += Vector256.Log(Multiply(Block.One, confusion[block..], part));
            }
        }
        var logarithms = MemoryMarshal.Cast<Block, double>(products);
        var max = TensorPrimitives.Max<double>(logarithms);
        foreach (ref var value in logarithms)
            value = Math.Exp(value - max);
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    static Block Multiply(Block product, ReadOnlySpan<Block> confusion, ReadOnlySpan<int> rows)
    {
        foreach (var row in rows)
            product *= confusion[row];
        return product;
    }
}
