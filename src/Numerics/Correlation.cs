using System.Buffers;

namespace Pipeline.Numerics;

/// <summary>
/// Computes Pearson's correlation coefficient on a pooled copy of the columns. The result is NaN if a column is
/// constant or contains an infinity.
/// </summary>
static class Correlation
{
    /// <summary>Correlates two columns of at least two rows. The NaN policy applies to whole rows.</summary>
    public static Outcome<double> Of(ReadOnlySpan<double> x, ReadOnlySpan<double> y, NanPolicy nan)
    {
        if (x.Length != y.Length)
            return new KernelError(KernelFault.RaggedColumns, x.Length, y.Length);
        var rented = ArrayPool<double>.Shared.Rent(2 * x.Length);
        Span<double> first = rented.AsSpan(0, x.Length),
            second = rented.AsSpan(x.Length, x.Length);
        x.CopyTo(first);
        y.CopyTo(second);
        var error = Rows.Keep(rented, x.Length, 2, nan, out var rows);
        var r = double.NaN;
        if (error.Fault == KernelFault.None && rows < 2)
            error = KernelError.TooFew(2, rows);
        if (error.Fault == KernelFault.None)
        {
            first = first[..rows];
            second = second[..rows];
            double squaresX = Centered.Write(first, first),
                squaresY = Centered.Write(second, second);
            r = Math.Clamp(Dot.Of(first, second) / Math.Sqrt(squaresX) / Math.Sqrt(squaresY), -1, 1);
        }
        ArrayPool<double>.Shared.Return(rented);
        return error.Fault == KernelFault.None ? r : error;
    }

    /// <param name="columns">
    /// Columns of equal length, with at least two rows. <see cref="NanPolicy.Omit"/> drops every row that has a NaN.
    /// </param>
    /// <param name="matrix">
    /// Receives the square matrix in row-major order. The diagonal is 1, or NaN if a column's correlation is undefined.
    /// </param>
    public static KernelError Matrix(
        ReadOnlySpan<ReadOnlyMemory<double>> columns,
        NanPolicy nan,
        Span<double> matrix,
        CancellationToken cancel
    )
    {
        ArgumentOutOfRangeException.ThrowIfNotEqual(matrix.Length, columns.Length * columns.Length);
        if (Rows.Uneven(columns) is { Fault: not KernelFault.None } lengthError)
            return lengthError;
        var length = columns[0].Length;
        var rented = ArrayPool<double>.Shared.Rent(length * columns.Length);
        for (var i = 0; i < columns.Length; i++)
            columns[i].Span.CopyTo(rented.AsSpan(i * length));
        var error = Rows.Keep(rented, length, columns.Length, nan, out var rows);
        if (error.Fault == KernelFault.None && rows < 2)
            error = KernelError.TooFew(2, rows);
        if (error.Fault == KernelFault.None)
            FillMatrix(rented, length, rows, columns.Length, matrix, cancel);
        ArrayPool<double>.Shared.Return(rented);
        return error;
    }

    static void FillMatrix(
        double[] columns,
        int stride,
        int rows,
        int columnCount,
        Span<double> matrix,
        CancellationToken cancellationToken
    )
    {
        for (var i = 0; i < columnCount; i++)
        {
            var column = columns.AsSpan(i * stride, rows);
            var norm = Math.Sqrt(Centered.Write(column, column));
            for (var k = 0; k < column.Length; k++)
                column[k] /= norm;
            matrix[(i * columnCount) + i] = norm > 0 ? 1 : double.NaN;
        }
        for (var i = 0; i < columnCount; i++)
        {
            cancellationToken.ThrowIfCancellationRequested();
            for (var j = 0; j < i; j++)
            {
                var r = Math.Clamp(Dot.Of(columns.AsSpan(i * stride, rows), columns.AsSpan(j * stride, rows)), -1, 1);
                (matrix[(i * columnCount) + j], matrix[(j * columnCount) + i]) = (r, r);
            }
        }
    }
}
