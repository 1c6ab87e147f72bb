namespace Pipeline.Processors.Events;

/// <summary>
/// A range of one tenant's points in a batch, which is sent in one write. The end index is exclusive.
/// </summary>
readonly record struct PointStretch(string Tenant, int First, int Last)
{
    public int Count => Last - First;

    public (PointStretch, PointStretch) Halves()
    {
        var middle = First + (Count / 2);
        return (this with { Last = middle }, this with { First = middle });
    }
}
