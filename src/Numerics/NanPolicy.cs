namespace Pipeline.Numerics;

/// <summary>Specifies how a kernel handles NaN. Only <see cref="Raise"/> also rejects infinities.</summary>
public enum NanPolicy
{
    /// <summary>A NaN among the values makes the result NaN, as in numpy.</summary>
    Propagate,

    /// <summary>
    /// NaN values, or rows that contain a NaN, are skipped. The result is exactly the same as for input without them.
    /// </summary>
    Omit,

    /// <summary>
    /// A NaN or an infinity causes a <see cref="KernelFault.NotFinite"/> error that reports its index.
    /// </summary>
    Raise,
}
