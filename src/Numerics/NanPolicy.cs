namespace Pipeline.Numerics;

/// <summary>Specifies how a kernel handles NaN. Only <see cref="Raise"/> also rejects infinities.</summary>
public enum NanPolicy
{
    /// <summary>A NaN among the values makes the result NaN, as in numpy.</summary>
    Propagate,

    /// <summary>NaN values, or rows with a NaN, are skipped exactly as if they weren't in the input.</summary>
    Omit,

    /// <summary>A NaN or infinity causes a <see cref="KernelFault.NotFinite"/> error with its index.</summary>
    Raise,
}
