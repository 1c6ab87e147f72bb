using System.Buffers;

namespace Pipeline.Numerics;

/// <summary>
/// A series after a <see cref="NanPolicy"/> has been applied. It is either the original span, or a pooled copy without
/// NaN values. Disposing it returns the copy to the pool.
/// </summary>
ref struct Kept : IDisposable
{
    double[]? _rented;

    public ReadOnlySpan<double> Values { get; private set; }

    public KernelError Error { get; private init; }

    /// <summary>Whether a NaN remains. Only possible with <see cref="NanPolicy.Propagate"/>.</summary>
    public bool HasNan { get; private init; }

    /// <param name="needed">The minimum number of values that must remain.</param>
    public static Kept Of(ReadOnlySpan<double> x, NanPolicy policy, int needed = 1)
    {
        if (policy == NanPolicy.Raise && !NotFinite.AllFinite(x))
            return new() { Error = KernelError.NotFinite(IndexOfNotFinite(x)) };
        var hasNan = policy != NanPolicy.Raise && NotFinite.AnyNan(x);
        var filtered = new Kept { Values = x, HasNan = hasNan && policy == NanPolicy.Propagate };
        if (hasNan && policy == NanPolicy.Omit)
            filtered.CopyWithoutNan(x);
        return filtered.Values.Length >= needed ? filtered : filtered.FailWithTooFewValues(needed);
    }

    /// <summary>Returns the values multiplied by 2^exponent, stored in the pooled array.</summary>
    public ReadOnlySpan<double> Scaled(int exponent)
    {
        _rented ??= ArrayPool<double>.Shared.Rent(Values.Length);
        for (var i = 0; i < Values.Length; i++)
            _rented[i] = Math.ScaleB(Values[i], exponent);
        return _rented.AsSpan(0, Values.Length);
    }

    public void Dispose()
    {
        if (_rented is not null)
            ArrayPool<double>.Shared.Return(_rented);
        _rented = null;
    }

    void CopyWithoutNan(ReadOnlySpan<double> x)
    {
        _rented = ArrayPool<double>.Shared.Rent(x.Length);
        var count = 0;
        foreach (var value in x)
            if (!double.IsNaN(value))
                _rented[count++] = value;
        Values = _rented.AsSpan(0, count);
    }

    Kept FailWithTooFewValues(int minCount)
    {
        var error = KernelError.TooFew(minCount, Values.Length);
        Dispose();
        return new() { Error = error };
    }

    static long IndexOfNotFinite(ReadOnlySpan<double> x)
    {
        var i = 0;
        while (double.IsFinite(x[i]))
            i++;
        return i;
    }
}
