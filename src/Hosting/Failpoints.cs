namespace Pipeline.Hosting;

/// <summary>
/// Named fault injection points, such as "before the commit". A test host kills or suspends the process at such a point
/// to verify crash recovery. In production they do nothing, and no setting can enable them.
/// </summary>
class Failpoints
{
    /// <summary>Returns the callback to invoke at each failpoint of type <typeparamref name="T"/>, or null.</summary>
    public virtual Action<T>? Of<T>()
        where T : struct, Enum => null;
}
