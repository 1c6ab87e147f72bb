namespace Pipeline.Analysis.Labels.Scores;

/// <summary>The Hungarian method with shortest augmenting paths, in O(rows² × columns).</summary>
static class Assignment
{
    const int Free = -1;

    /// <summary>Assigns each row to a different column, and returns the highest possible total weight.</summary>
    /// <param name="weights">The weights in row-major order.</param>
    /// <param name="columns">At least <paramref name="rows"/>, and small enough for <c>stackalloc</c>.</param>
    public static double MaxTotal(ReadOnlySpan<double> weights, int rows, int columns)
    {
        // Every path starts at an extra column, which holds the new row.
        var start = columns;
        Span<double> rowPrices = stackalloc double[rows],
            columnPrices = stackalloc double[columns + 1],
            slack = stackalloc double[columns + 1];
        Span<int> rowOf = stackalloc int[columns + 1],
            previous = stackalloc int[columns];
        Span<bool> visited = stackalloc bool[columns + 1];
        rowPrices.Clear();
        columnPrices.Clear();
        rowOf.Fill(Free);
        for (var added = 0; added < rows; added++)
        {
            rowOf[start] = added;
            slack.Fill(double.PositiveInfinity);
            visited.Clear();
            var column = start;
            while (rowOf[column] is not Free and var row)
            {
                visited[column] = true;
                var (next, step) = (0, double.PositiveInfinity);
                for (var c = 0; c < columns; c++)
                {
                    if (visited[c])
                        continue;
                    var cost = rowPrices[row] + columnPrices[c] - weights[(row * columns) + c];
                    if (cost < slack[c])
                        (slack[c], previous[c]) = (cost, column);
                    // Most weights are 0, so ties are common. Preferring a free column keeps the paths short.
                    if (slack[c] < step || (slack[c] == step && rowOf[c] == Free))
                        (next, step) = (c, slack[c]);
                }
                for (var c = 0; c <= columns; c++)
                    if (visited[c])
                        (rowPrices[rowOf[c]], columnPrices[c]) = (rowPrices[rowOf[c]] - step, columnPrices[c] + step);
                    else
                        slack[c] -= step;
                column = next;
            }
            for (; column != start; column = previous[column])
                rowOf[column] = rowOf[previous[column]];
        }
        var total = 0.0;
        for (var c = 0; c < columns; c++)
            total += rowOf[c] == Free ? 0 : weights[(rowOf[c] * columns) + c];
        return total;
    }
}
