using System.Numerics.Tensors;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Runtime.Intrinsics;
using Block = System.Runtime.Intrinsics.Vector256<double>;

namespace Pipeline.Analysis.Labels.Scores;

/// <summary>
/// Runs the inner loops of <see cref="ConfusionModel"/> for tasks with the same number of votes. Equal loop lengths
/// help branch prediction, so the CPU can overlap the work on several tasks.
/// </summary>
sealed class TaskBatch(int votesPerTask)
{
    public const int DefaultSize = 64;

    /// <summary>A prior times this many probabilities can't underflow, because each factor is above 1e-17.</summary>
    const int FactorsMax = 16;

    /// <summary>Each vote's row in the matrices.</summary>
    readonly List<int> _rows = new(DefaultSize * Math.Min(votesPerTask, FactorsMax));

    public List<int> Tasks { get; } = new(DefaultSize);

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
        var (tasks, rows) = (Tasks.Count, confusion.Length / priors.Length);
        posteriors = posteriors[..(tasks * priors.Length)];
        if (votesPerTask <= FactorsMax)
            for (var block = 0; block < priors.Length; block++)
                MultiplyBlock(priors[block], confusion[(block * rows)..], posteriors[(block * tasks)..]);
        else
            for (var task = 0; task < tasks; task++)
                MultiplyInLogSpace(priors, confusion, task, posteriors);
        for (var task = 0; task < tasks; task++)
        {
            var sum = Block.Zero;
            for (var i = task; i < posteriors.Length; i += tasks)
                sum += posteriors[i];
            sum = Vector256.Create(Vector256.Sum(sum));
            for (var i = task; i < posteriors.Length; i += tasks)
                posteriors[i] /= sum;
        }
    }

    /// <summary>
    /// Adds one block of each task's posterior to the rows of its votes. Both spans start at that block.
    /// </summary>
    /// <returns>The sum of those blocks.</returns>
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    public Block AccumulateBlock(ReadOnlySpan<Block> posteriors, Span<Block> counts)
    {
        var rows = CollectionsMarshal.AsSpan(_rows);
        var sum = Block.Zero;
        for (int first = 0, i = 0, votes = votesPerTask; first < rows.Length; first += votes, i++)
        {
            var posterior = posteriors[i];
            sum += posterior;
            foreach (var row in rows.Slice(first, votes))
                counts[row] += posterior;
        }
        return sum;
    }

    [MethodImpl(MethodImplOptions.AggressiveOptimization | MethodImplOptions.NoInlining)]
    void MultiplyBlock(Block prior, ReadOnlySpan<Block> confusion, Span<Block> products)
    {
        var rows = CollectionsMarshal.AsSpan(_rows);
        for (int first = 0, i = 0, votes = votesPerTask; first < rows.Length; first += votes, i++)
            products[i] = Multiply(prior, confusion, rows.Slice(first, votes));
    }

    /// <summary>Multiplies in log space, and scales the products so that the largest is 1.</summary>
    void MultiplyInLogSpace(ReadOnlySpan<Block> priors, ReadOnlySpan<Block> confusion, int task, Span<Block> posteriors)
    {
        Span<Block> products = stackalloc Block[priors.Length];
        var rows = CollectionsMarshal.AsSpan(_rows).Slice(task * votesPerTask, votesPerTask);
        for (var block = 0; block < products.Length; block++)
        {
            products[block] = Vector256.Log(priors[block]);
            for (var first = 0; first < rows.Length; first += FactorsMax)
            {
                var part = rows[first..Math.Min(first + FactorsMax, rows.Length)];
                products[block] += Vector256.Log(
                    Multiply(Block.One, confusion[(block * confusion.Length / priors.Length)..], part)
                );
            }
        }
        var logarithms = MemoryMarshal.Cast<Block, double>(products);
        var max = TensorPrimitives.Max<double>(logarithms);
        foreach (ref var value in logarithms)
            value = Math.Exp(value - max);
        for (var block = 0; block < products.Length; block++)
            posteriors[(block * Tasks.Count) + task] = products[block];
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    static Block Multiply(Block product, ReadOnlySpan<Block> confusion, ReadOnlySpan<int> rows)
    {
        foreach (var row in rows)
            product *= confusion[row];
        return product;
    }
}
