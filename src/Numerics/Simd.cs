using System.Runtime.Intrinsics;

namespace Pipeline.Numerics;

/// <summary>
/// Selects the kernels' SIMD width once per process: 512 or 256 bits, or 0 for scalar code.
/// <c>PIPELINE_SIMD=scalar|256|512</c> overrides the detection, and a width that the CPU lacks is emulated. The width
/// affects only speed, because every <see cref="ILanes{T}"/> implementation sums the same lanes in the same order.
/// </summary>
static class Simd
{
    public static readonly int Width = Choose(Environment.GetEnvironmentVariable("PIPELINE_SIMD"));

    internal static int Choose(string? setting) =>
        setting switch
        {
            "512" => 512,
            "256" => 256,
            "scalar" => 0,
            null or "" => Vector512.IsHardwareAccelerated ? 512
            : Vector128.IsHardwareAccelerated ? 256
            : 0,
            _ => throw new ArgumentException($"PIPELINE_SIMD is '{setting}', but must be scalar, 256 or 512."),
        };
}
