namespace Pipeline.Processors.Events;

/// <summary>A range of one tenant's points that is sent in one write. The end index is exclusive.</summary>
readonly record struct PointRange(string Tenant, int Start, int End)
{
    public int Count => End - Start;

    public (PointRange, PointRange) SplitInHalf()
    {
        var middle = Start + (Count / 2);
        return (this with { End = middle }, this with { Start = middle });
    }
}
