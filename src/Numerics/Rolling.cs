using System.Numerics.Tensors;

namespace Pipeline.Numerics;

/// <summary>
/// Computes rolling statistics, with one result per full window. Result i is for the window that starts at value i.
/// <see cref="SlidingFold"/> never subtracts from a running sum, so a NaN, an infinity or a large value has no effect
/// after it leaves the window. The time is O(n) for any window size, except for the median, which takes O(n × window).
/// </summary>
static class Rolling
{
    /// <returns>The number of results, n − window + 1, where n is the count after applying the NaN policy.</returns>
    public static Outcome<int> Mean(ReadOnlySpan<double> x, int window, NanPolicy nan, Span<double> results) =>
        ComputeWithScaling<WindowSum>(x, window, 0, nan, results, 1);

    public static Outcome<int> Deviation(
        ReadOnlySpan<double> x,
        int window,
        int ddof,
        NanPolicy nan,
        Span<double> results
    ) =>
        ddof < 0 ? KernelError.Bad("ddof")
        : window <= ddof ? KernelError.Bad("window")
        : ComputeWithScaling<WindowMoments>(x, window, ddof, nan, results, 2);

    public static Outcome<int> Min(ReadOnlySpan<double> x, int window, NanPolicy nan, Span<double> results)
    {
        using var filtered = Kept.Of(x, nan, Math.Max(1, window));
        return Validate(filtered, window, results) is { Failed: true } failure
            ? failure
            : SlidingFold.Run<WindowLeast>(filtered.Values, window, 0, results);
    }

    public static Outcome<int> Max(ReadOnlySpan<double> x, int window, NanPolicy nan, Span<double> results)
    {
        using var filtered = Kept.Of(x, nan, Math.Max(1, window));
        return Validate(filtered, window, results) is { Failed: true } failure
            ? failure
            : SlidingFold.Run<WindowGreatest>(filtered.Values, window, 0, results);
    }

    public static Outcome<int> Median(
        ReadOnlySpan<double> x,
        int window,
        NanPolicy nan,
        Span<double> results,
        CancellationToken cancel
    )
    {
        using var filtered = Kept.Of(x, nan, Math.Max(1, window));
        return Validate(filtered, window, results) is { Failed: true } failure
            ? failure
            : SlidingMedian.Run(filtered.Values, window, results, cancel);
    }

    /// <summary>
    /// Computes the statistic. If the largest value raised to <paramref name="power"/> could overflow or underflow, the
    /// values are first scaled to about 1. Terms below about 10⁻³⁰⁰ of the largest term then become zero.
    /// </summary>
    static Outcome<int> ComputeWithScaling<TPart>(
        ReadOnlySpan<double> x,
        int window,
        int ddof,
        NanPolicy nan,
        Span<double> results,
        int power
    )
        where TPart : unmanaged, IWindow<TPart>
    {
        using var filtered = Kept.Of(x, nan, Math.Max(1, window));
        if (Validate(filtered, window, results) is { Failed: true } failure)
            return failure;
        var maxMagnitude = MaxFiniteMagnitude(filtered.Values);
        var limit = power == 1 ? 1e290 : 1e140;
        if (maxMagnitude < limit && (power == 1 || maxMagnitude > 1 / limit || maxMagnitude == 0))
            return SlidingFold.Run<TPart>(filtered.Values, window, ddof, results);
        var exponent = -Math.ILogB(maxMagnitude);
        var count = SlidingFold.Run<TPart>(filtered.Scaled(exponent), window, ddof, results);
        foreach (ref var result in results[..count])
            result = Math.ScaleB(result, -exponent);
        return count;
    }

    static Outcome<int> Validate(in Kept filtered, int window, Span<double> results)
    {
        if (window < 1)
            return KernelError.Bad("window");
        if (filtered.Error.Fault != KernelFault.None)
            return filtered.Error;
        ArgumentOutOfRangeException.ThrowIfLessThan(results.Length, filtered.Values.Length - window + 1);
        return 0;
    }

    static double MaxFiniteMagnitude(ReadOnlySpan<double> x)
    {
        var maxMagnitude = Math.Abs(TensorPrimitives.MaxMagnitude(x));
        if (double.IsFinite(maxMagnitude))
            return maxMagnitude;
        maxMagnitude = 0;
        foreach (var value in x)
            if (double.IsFinite(value))
                maxMagnitude = Math.Max(maxMagnitude, Math.Abs(value));
        return maxMagnitude;
    }
}
