using System.Buffers;

namespace Pipeline.Numerics;

/// <summary>
/// Goodness-of-fit statistics. R² is 1 − Σr² / Σ(y − ȳ)², or 1 − Σr² / Σy² without an intercept. The residual standard
/// deviation is √(Σr² / (rows − parameters)). Each is NaN if its denominator is zero.
/// </summary>
readonly record struct RegressionFigures(int Rows, int Parameters, double RSquared, double ResidualDeviation);

/// <summary>
/// Computes ordinary least squares by Householder QR, with iterative refinement in double-double precision (Björck
/// 1967). Each column is first scaled by a power of two. The coefficients have nearly full precision unless the columns
/// are collinear to within about 10⁻¹³. A fit uses about (2 · parameters + 4) × rows doubles of pooled memory.
/// </summary>
static class LinearRegression
{
    /// <param name="columns">
    /// The predictors, each with y's length. If there are none, the intercept is y's mean.
    /// </param>
    /// <param name="coefficients">Receives the coefficients, starting with the intercept if there is one.</param>
    /// <param name="errors">Receives the standard errors, in the same order.</param>
    public static Outcome<RegressionFigures> Of(
        ReadOnlySpan<ReadOnlyMemory<double>> columns,
        ReadOnlySpan<double> y,
        bool intercept,
        NanPolicy nan,
        Span<double> coefficients,
        Span<double> errors,
        CancellationToken cancel
    )
    {
        var parameters = columns.Length + (intercept ? 1 : 0);
        ArgumentOutOfRangeException.ThrowIfNotEqual(coefficients.Length, parameters);
        ArgumentOutOfRangeException.ThrowIfNotEqual(errors.Length, parameters);
        if (parameters == 0 || y.IsEmpty)
            return KernelError.Empty;
        foreach (var column in columns)
            if (column.Length != y.Length)
                return new KernelError(KernelFault.RaggedColumns, y.Length, column.Length);
        var rented = ArrayPool<double>.Shared.Rent(checked(y.Length * (parameters + 1)));
        var outcome = BuildMatrixAndFit(columns, y, intercept, nan, rented, coefficients, errors, cancel);
        ArrayPool<double>.Shared.Return(rented);
        return outcome;
    }

    /// <summary>Fits the model on a matrix whose columns are the intercept, the predictors and y.</summary>
    static Outcome<RegressionFigures> BuildMatrixAndFit(
        ReadOnlySpan<ReadOnlyMemory<double>> columns,
        ReadOnlySpan<double> y,
        bool intercept,
        NanPolicy nan,
        Span<double> matrix,
        Span<double> coefficients,
        Span<double> errors,
        CancellationToken cancellationToken
    )
    {
        int length = y.Length,
            parameters = coefficients.Length,
            firstPredictor = intercept ? 1 : 0;
        if (intercept)
            matrix[..length].Fill(1);
        for (var i = 0; i < columns.Length; i++)
            columns[i].Span.CopyTo(matrix[((firstPredictor + i) * length)..]);
        y.CopyTo(matrix[(parameters * length)..]);
        var error = Rows.Keep(matrix, length, parameters + 1, nan, out var rows);
        if (error.Fault != KernelFault.None)
            return error;
        if (rows < parameters)
            return KernelError.TooFew(parameters, rows);
        // Omitted rows leave a gap after each column. Close the gaps, so that AllFinite doesn't see leftover NaNs.
        for (var i = 1; i <= parameters; i++)
            matrix.Slice(i * length, rows).CopyTo(matrix[(i * rows)..]);
        if (!NotFinite.AllFinite(matrix[..(rows * (parameters + 1))]))
        {
            coefficients.Fill(double.NaN);
            errors.Fill(double.NaN);
            return new RegressionFigures(rows, parameters, double.NaN, double.NaN);
        }
        return Fit(matrix, rows, intercept, coefficients, errors, cancellationToken);
    }

    static Outcome<RegressionFigures> Fit(
        Span<double> matrix,
        int rows,
        bool intercept,
        Span<double> coefficients,
        Span<double> errors,
        CancellationToken cancellationToken
    )
    {
        var parameters = coefficients.Length;
        Span<double> a = matrix[..(rows * parameters)],
            y = matrix.Slice(rows * parameters, rows);
        var exponents = ArrayPool<int>.Shared.Rent(parameters + 1);
        for (var i = 0; i <= parameters; i++)
            exponents[i] = Scale(matrix.Slice(i * rows, rows));
        var residuals = ArrayPool<double>.Shared.Rent(rows);
        var r = residuals.AsSpan(0, rows);
        var dependentColumn = LeastSquares.Solve(a, y, rows, coefficients, r, errors, cancellationToken);
        var outcome = default(Outcome<RegressionFigures>);
        if (dependentColumn >= 0)
        {
            outcome = new KernelError(KernelFault.RankDeficient, 0, intercept ? dependentColumn - 1 : dependentColumn);
        }
        else
        {
            var residualSumOfSquares = Dot.Of(r, r);
            var deviation = rows > parameters ? Math.Sqrt(residualSumOfSquares / (rows - parameters)) : double.NaN;
            for (var i = 0; i < parameters; i++)
            {
                coefficients[i] = Math.ScaleB(coefficients[i], exponents[i] - exponents[parameters]);
                errors[i] = Math.ScaleB(errors[i] * deviation, exponents[i] - exponents[parameters]);
            }
            var totalSumOfSquares = intercept ? Centered.Write(y, y) : Dot.Of(y, y);
            outcome = new RegressionFigures(
                rows,
                parameters,
                totalSumOfSquares == 0 ? double.NaN : 1 - (residualSumOfSquares / totalSumOfSquares),
                Math.ScaleB(deviation, -exponents[parameters])
            );
        }
        ArrayPool<double>.Shared.Return(residuals);
        ArrayPool<int>.Shared.Return(exponents);
        return outcome;
    }

    /// <summary>Scales a column by 2^k so that its largest magnitude is in [1, 2), and returns k.</summary>
    static int Scale(Span<double> column)
    {
        var maxMagnitude = 0.0;
        foreach (var value in column)
            maxMagnitude = Math.Max(maxMagnitude, Math.Abs(value));
        var exponent = maxMagnitude == 0 ? 0 : -Math.ILogB(maxMagnitude);
        for (var i = 0; i < column.Length; i++)
            column[i] = Math.ScaleB(column[i], exponent);
        return exponent;
    }
}
