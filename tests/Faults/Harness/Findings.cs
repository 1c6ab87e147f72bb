namespace Pipeline.Faults.Harness;

/// <summary>Collects violated expectations, so that one run reports all of them.</summary>
sealed class Findings
{
    readonly List<string> _list = [];

    public IReadOnlyList<string> List => _list;

    public void Add(string finding) => _list.Add(finding);

    public void AddRange(IEnumerable<string> findings) => _list.AddRange(findings);

    public void Expect(bool condition, string message)
    {
        if (!condition)
            _list.Add(message);
    }

    /// <summary>Waits for the condition. A timeout becomes a finding, and the run continues.</summary>
    public async Task ExpectAsync(string what, Func<Task<bool>> condition)
    {
        try
        {
            await Until.TrueAsync(what, TimeSpan.FromSeconds(30), condition);
        }
        catch (TimeoutException e)
        {
            Add(e.Message);
        }
    }

    /// <summary>Expects an empty set. Otherwise, it reports the set's size and a few of its members.</summary>
    public void ExpectEmpty(IReadOnlyCollection<Guid> set, string what, string noun = "events")
    {
        if (set.Count > 0)
            _list.Add($"{set.Count} {noun} {what}, such as {string.Join(", ", set.Take(3))}");
    }
}
