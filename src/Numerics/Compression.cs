using System.Runtime.CompilerServices;
using System.Runtime.Intrinsics;
using System.Runtime.Intrinsics.X86;

namespace Pipeline.Numerics;

/// <summary>Emulates the AVX-512 compress instruction, which moves the lanes selected by a mask to the front.</summary>
static unsafe class Compression
{
    /// <summary>The permutation for each 4-bit mask. Each double takes two 32-bit indexes.</summary>
    static readonly int[] Permutations = BuildPermutations();

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static Vector256<double> Of(Vector256<double> value, uint mask)
    {
        fixed (int* permutations = Permutations)
            return Avx2.PermuteVar8x32(value.AsInt32(), Vector256.Load(permutations + (mask * 8))).AsDouble();
    }

    public static void Write<T>(T value, uint mask, double* to)
        where T : struct, ILanes<T>
    {
        var lanes = stackalloc double[Lanes.Count];
        value.Store(lanes);
        for (var i = 0; i < Lanes.Count; i++)
            if ((mask >> i & 1) != 0)
                *to++ = lanes[i];
    }

    static int[] BuildPermutations()
    {
        var permutations = new int[16 * 8];
        for (var mask = 0; mask < 16; mask++)
        {
            var index = mask * 8;
            for (var lane = 0; lane < 4; lane++)
            {
                if ((mask >> lane & 1) == 0)
                    continue;
                permutations[index++] = 2 * lane;
                permutations[index++] = (2 * lane) + 1;
            }
        }
        return permutations;
    }
}
