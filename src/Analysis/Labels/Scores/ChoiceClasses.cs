namespace Pipeline.Analysis.Labels.Scores;

/// <summary>Numbers the classes of one question. A set of several choices is a class of its own.</summary>
sealed class ChoiceClasses
{
    /// <summary>Choices have no control characters.</summary>
    const char Separator = '\u001f';

    static readonly Comparer<byte[]> ByteOrder = Comparer<byte[]>.Create((a, b) => a.SequenceCompareTo(b));

    readonly OrderedDictionary<string, int> _numbers = [];

    /// <returns>A provisional number, or -1 if all choices are blank.</returns>
    public int Add(IReadOnlyList<string> choices)
    {
        var key = choices is [var only]
            ? only
            : string.Join(Separator, choices.Where(c => c != "").Distinct().OrderBy(Encoding.UTF8.GetBytes, ByteOrder));
        if (key == "")
            return -1;
        _numbers.TryAdd(key, _numbers.Count, out var number);
        return number;
    }

    /// <summary>Replaces provisional numbers with their final ones, which are in byte order.</summary>
    /// <returns>The choices of each class.</returns>
    public string[][] Renumber(params ReadOnlySpan<int[]> lists)
    {
        var sorted = _numbers.OrderBy(entry => Encoding.UTF8.GetBytes(entry.Key), ByteOrder).ToArray();
        var ranks = new int[sorted.Length];
        for (var rank = 0; rank < sorted.Length; rank++)
            ranks[sorted[rank].Value] = rank;
        foreach (var list in lists)
        foreach (ref var number in list.AsSpan())
            number = number < 0 ? number : ranks[number];
        return [.. sorted.Select(entry => entry.Key.Split(Separator))];
    }
}
