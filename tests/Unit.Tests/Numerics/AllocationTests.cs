using Pipeline.Numerics;

namespace Pipeline.Unit.Tests.Numerics;

/// <summary>
/// Runs alone. The kernels rent from the shared array pool, and a test on another thread could take the arrays that the
/// warm-up returned.
/// </summary>
[CollectionDefinition(nameof(AllocationTests), DisableParallelization = true)]
[Collection(nameof(AllocationTests))]
public sealed class AllocationTests
{
    [Fact]
    public void Small_inputs_allocate_nothing()
    {
        double[] x = [.. Enumerable.Range(0, 20_000).Select(i => (double)(i * 7919 % 10_007))],
            results = new double[20_000];
        void All()
        {
            Sum.Of(x, NanPolicy.Propagate);
            Summary.Of(x, 1, true, NanPolicy.Propagate);
            Variance.Deviation(x, 1, NanPolicy.Omit);
            Median.Of(x, NanPolicy.Raise);
            Quantiles.Iqr(x, QuantileMethod.R7, NanPolicy.Propagate);
            Correlation.Of(x, x, NanPolicy.Propagate);
            Autocorrelation.Of(x, 1, NanPolicy.Propagate, results.AsSpan(0, 10), CancellationToken.None);
            Rolling.Deviation(x, 100, 1, NanPolicy.Propagate, results);
        }
        All();
        All();
        var before = GC.GetAllocatedBytesForCurrentThread();
        All();
        Assert.Equal(0, GC.GetAllocatedBytesForCurrentThread() - before);
    }
}
