namespace Pipeline.Features.Connectors.LabelStudio;

/// <summary>
/// How many tasks with annotations to request at once. It shrinks when a page fails, as large pages of brush masks do.
/// It slowly grows again, because a restart of the server causes the same errors. It is stored in the cursor.
/// </summary>
/// <remarks>
/// If a page is too large, times out, or ends in a 5xx or a broken connection, the connector requests a fifth as many
/// tasks. Each project has its own size, which doubles after 10 successful pages.
/// </remarks>
sealed class TaskPageSize
{
    public const int Min = 4;

    const int Max = 500,
        SuccessesToGrow = 10;

    /// <summary>The server may return fewer.</summary>
    public int Tasks { get; set; } = Max;

    /// <summary>The pages that were read since the size last changed.</summary>
    public int Successes { get; set; }

    public void Shrink() => (Tasks, Successes) = (Math.Max(Min, Tasks / 5), 0);

    public void RecordSuccess()
    {
        if (Tasks < Max && ++Successes >= SuccessesToGrow)
            (Tasks, Successes) = (Math.Min(Max, Tasks * 2), 0);
    }
}
