namespace Pipeline.Numerics;

/// <summary>Validates the columns of a table and applies a <see cref="NanPolicy"/> to its rows.</summary>
static class Rows
{
    /// <summary>Returns an error if there are no columns or their lengths differ.</summary>
    public static KernelError Uneven(ReadOnlySpan<ReadOnlyMemory<double>> columns)
    {
        if (columns.IsEmpty)
            return KernelError.Empty;
        foreach (var column in columns)
            if (column.Length != columns[0].Length)
                return new(KernelFault.RaggedColumns, columns[0].Length, column.Length);
        return KernelError.None;
    }

    /// <summary>
    /// Applies the NaN policy to a column-major matrix. The remaining rows move to the front of each column, and the
    /// columns' start offsets don't change.
    /// </summary>
    /// <param name="length">The length of each column.</param>
    /// <param name="count">The number of columns.</param>
    public static KernelError Keep(Span<double> columns, int length, int count, NanPolicy nan, out int rows)
    {
        rows = length;
        if (nan == NanPolicy.Raise && !NotFinite.AllFinite(columns[..(length * count)]))
            return KernelError.NotFinite(FindFirstNonFiniteRow(columns, length, count));
        if (nan == NanPolicy.Omit && NotFinite.AnyNan(columns[..(length * count)]))
            rows = RemoveNanRows(columns, length, count);
        return KernelError.None;
    }

    static int RemoveNanRows(Span<double> columns, int length, int columnCount)
    {
        var outputRow = 0;
        for (var row = 0; row < length; row++)
        {
            var isComplete = true;
            for (var i = 0; i < columnCount; i++)
                isComplete &= !double.IsNaN(columns[(i * length) + row]);
            if (!isComplete)
                continue;
            for (var i = 0; i < columnCount; i++)
                columns[(i * length) + outputRow] = columns[(i * length) + row];
            outputRow++;
        }
        return outputRow;
    }

    static int FindFirstNonFiniteRow(ReadOnlySpan<double> columns, int length, int columnCount)
    {
        for (var row = 0; row < length; row++)
        for (var i = 0; i < columnCount; i++)
            if (!double.IsFinite(columns[(i * length) + row]))
                return row;
        return length;
    }
}
