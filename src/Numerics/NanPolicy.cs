namespace Pipeline.Numerics;

/// <summary>Specifies how a kernel handles NaN. Only <see cref="Raise"/> also rejects infinities.</summary>
enum NanPolicy
{
    /// <summary>A NaN among the values makes the result NaN, as in numpy.</summary>
    Propagate,

    /// <summary>
    /// NaN values, or rows with a NaN, are skipped. The result is bit-identical to that of an input without them.
    /// </summary>
    Omit,

    /// <summary>A NaN or infinity causes a <see cref="KernelFault.NotFinite"/> error with its index.</summary>
    Raise,
}
