using System.Numerics.Tensors;

namespace Pipeline.Numerics;

/// <summary>
/// A Householder QR decomposition (Golub and Van Loan, 5.2), stored as in LAPACK's dgeqrf. R is on and above the
/// diagonal. The reflection vectors are below it, without their leading 1.
/// </summary>
/// <param name="Packed">The matrix A in column-major order. <see cref="Factor"/> overwrites it.</param>
/// <param name="Factors">The scalar factor (tau) of each column's reflection.</param>
readonly record struct Householder(Memory<double> Packed, Memory<double> Factors, int Rows, int Columns)
{
    /// <summary>A column is linearly dependent if orthogonalization leaves at most this fraction of its norm.</summary>
    const double RankTolerance = 1.0 / (1L << 46);

    /// <returns>The index of the first linearly dependent column, or −1 if there is none.</returns>
    public int Factor(CancellationToken cancel)
    {
        for (var j = 0; j < Columns; j++)
        {
            var column = GetColumn(j);
            var originalNorm = Math.Sqrt(Dot.Of(column, column));
            for (var i = 0; i < j; i++)
                Reflect(i, column);
            cancel.ThrowIfCancellationRequested();
            var remainingNorm = Math.Sqrt(Dot.Of(column[j..], column[j..]));
            if (remainingNorm <= RankTolerance * originalNorm)
                return j;
            var pivot = column[j];
            var diagonal = pivot > 0 ? -remainingNorm : remainingNorm;
            Factors.Span[j] = (diagonal - pivot) / diagonal;
            TensorPrimitives.Divide(column[(j + 1)..], pivot - diagonal, column[(j + 1)..]);
            column[j] = diagonal;
        }
        return -1;
    }

    /// <summary>Replaces f with Q f, or with Qᵀ f if <paramref name="transposed"/> is true.</summary>
    public void Reflect(Span<double> f, bool transposed)
    {
        for (var j = 0; j < Columns; j++)
            Reflect(transposed ? j : Columns - 1 - j, f);
    }

    /// <summary>Replaces g with R⁻¹ g by back substitution.</summary>
    public void SolveUpper(Span<double> g)
    {
        for (var i = Columns - 1; i >= 0; i--)
        {
            for (var j = i + 1; j < Columns; j++)
                g[i] = Math.FusedMultiplyAdd(-GetColumn(j)[i], g[j], g[i]);
            g[i] /= GetColumn(i)[i];
        }
    }

    /// <summary>Replaces g with R⁻ᵀ g by forward substitution.</summary>
    public void SolveTransposed(Span<double> g)
    {
        for (var i = 0; i < Columns; i++)
        {
            for (var j = 0; j < i; j++)
                g[i] = Math.FusedMultiplyAdd(-GetColumn(i)[j], g[j], g[i]);
            g[i] /= GetColumn(i)[i];
        }
    }

    /// <summary>Computes the Euclidean norm of each row of R⁻¹.</summary>
    public void InverseRowNorms(Span<double> scratch, Span<double> norms)
    {
        norms.Clear();
        for (var j = 0; j < Columns; j++)
        {
            scratch.Clear();
            scratch[j] = 1;
            SolveUpper(scratch);
            for (var i = 0; i <= j; i++)
                norms[i] = Math.FusedMultiplyAdd(scratch[i], scratch[i], norms[i]);
        }
        for (var i = 0; i < Columns; i++)
            norms[i] = Math.Sqrt(norms[i]);
    }

    void Reflect(int j, Span<double> f)
    {
        var reflector = GetColumn(j)[(j + 1)..];
        var projection = Factors.Span[j] * (f[j] + Dot.Of(reflector, f[(j + 1)..]));
        f[j] -= projection;
        TensorPrimitives.FusedMultiplyAdd(reflector, -projection, f[(j + 1)..], f[(j + 1)..]);
    }

    Span<double> GetColumn(int j) => Packed.Span.Slice(j * Rows, Rows);
}
