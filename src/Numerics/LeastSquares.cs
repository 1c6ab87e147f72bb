using System.Buffers;

namespace Pipeline.Numerics;

/// <summary>
/// Minimizes ‖b − A x‖. A must be in column-major order, with each column scaled to a magnitude of about 1. MathNet's
/// QR solver isn't used because it has no iterative refinement or extended-precision residuals.
/// </summary>
static class LeastSquares
{
    /// <summary>Three steps are typical. The accuracy gained per step depends on the condition number of A.</summary>
    const int MaxRefinements = 8;

    const double MachineEpsilon = 1.0 / (1L << 52);

    /// <param name="residuals">Receives b − A x.</param>
    /// <param name="roots">Receives √diag((AᵀA)⁻¹), the standard errors for a residual variance of 1.</param>
    /// <returns>The index of the first linearly dependent column, or −1 if there is none.</returns>
    public static int Solve(
        ReadOnlySpan<double> a,
        ReadOnlySpan<double> b,
        int rows,
        Span<double> x,
        Span<double> residuals,
        Span<double> roots,
        CancellationToken cancel
    )
    {
        var columns = x.Length;
        var rented = ArrayPool<double>.Shared.Rent((rows * (columns + 2)) + (3 * columns) + (columns * columns));
        var qr = new Householder(
            rented.AsMemory(0, rows * columns),
            rented.AsMemory(rows * (columns + 2), columns),
            rows,
            columns
        );
        var rowScratch = rented.AsSpan(rows * columns, rows);
        var roundingErrors = rented.AsSpan(rows * (columns + 1), rows);
        var columnScratch = rented.AsSpan((rows * (columns + 2)) + columns, columns);
        a.CopyTo(qr.Packed.Span);
        var dependentColumn = qr.Factor(cancel);
        if (dependentColumn < 0)
        {
            x.Clear();
            Refine(a, b, qr, x, residuals, rowScratch, roundingErrors, columnScratch, cancel);
            qr.InverseRowNorms(rented.AsSpan((rows * (columns + 2)) + (2 * columns), columns), roots);
        }
        ArrayPool<double>.Shared.Return(rented);
        return dependentColumn;
    }

    /// <summary>
    /// Solves the augmented system r + A x = b, Aᵀ r = 0 by iterative refinement. It starts at x = 0, so the first step
    /// gives the ordinary QR solution.
    /// </summary>
    static void Refine(
        ReadOnlySpan<double> a,
        ReadOnlySpan<double> b,
        Householder qr,
        Span<double> x,
        Span<double> r,
        Span<double> f,
        Span<double> roundingErrors,
        Span<double> g,
        CancellationToken cancellationToken
    )
    {
        r.Clear();
        var previousChange = double.PositiveInfinity;
        for (var step = 0; step < MaxRefinements; step++)
        {
            cancellationToken.ThrowIfCancellationRequested();
            ComputeResidual(a, b, x, r, f, roundingErrors);
            for (var j = 0; j < g.Length; j++)
                g[j] = -CompensatedDot(a.Slice(j * f.Length, f.Length), r);
            qr.Reflect(f, transposed: true);
            qr.SolveTransposed(g);
            // Split f into f₁ (the first g.Length elements) and f₂ (the rest). The correction for x is R⁻¹(f₁ − g), and
            // the correction for r is Q (g, f₂).
            for (var j = 0; j < g.Length; j++)
                (f[j], g[j]) = (g[j], f[j] - g[j]);
            qr.SolveUpper(g);
            qr.Reflect(f, transposed: false);
            var change = 0.0;
            for (var j = 0; j < g.Length; j++)
            {
                change = Math.Max(change, Math.Abs(g[j]) / Math.Max(Math.Abs(x[j] + g[j]), double.Epsilon));
                x[j] += g[j];
            }
            for (var i = 0; i < f.Length; i++)
                r[i] += f[i];
            if (change <= MachineEpsilon || change >= previousChange)
                break;
            previousChange = change;
        }
    }

    /// <summary>Computes f = b − r − A x in double-double precision.</summary>
    static void ComputeResidual(
        ReadOnlySpan<double> a,
        ReadOnlySpan<double> b,
        ReadOnlySpan<double> x,
        ReadOnlySpan<double> r,
        Span<double> f,
        Span<double> roundingErrors
    )
    {
        for (var i = 0; i < f.Length; i++)
            (f[i], roundingErrors[i]) = Twofold.Sum(b[i], -r[i]);
        for (var j = 0; j < x.Length; j++)
        {
            var column = a.Slice(j * f.Length, f.Length);
            for (var i = 0; i < f.Length; i++)
            {
                var (product, productError) = Twofold.Product(column[i], -x[j]);
                (f[i], var sumError) = Twofold.Sum(f[i], product);
                roundingErrors[i] += sumError + productError;
            }
        }
        for (var i = 0; i < f.Length; i++)
            f[i] += roundingErrors[i];
    }

    /// <summary>Computes a dot product with the Dot2 algorithm (Ogita, Rump and Oishi 2005).</summary>
    static double CompensatedDot(ReadOnlySpan<double> a, ReadOnlySpan<double> b)
    {
        double total = 0,
            totalError = 0;
        for (var i = 0; i < a.Length; i++)
        {
            var (product, productError) = Twofold.Product(a[i], b[i]);
            (total, var sumError) = Twofold.Sum(total, product);
            totalError += sumError + productError;
        }
        return total + totalError;
    }
}
