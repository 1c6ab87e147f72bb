namespace Pipeline.Contracts.Analysis;

/// <summary>Numbers texts from 0, and allocates each of them only once.</summary>
sealed class TextTable
{
    readonly Dictionary<string, int>.AlternateLookup<ReadOnlySpan<char>> _numbers = new Dictionary<
        string,
        int
    >().GetAlternateLookup<ReadOnlySpan<char>>();

    /// <summary>The same text often comes several times in a row, which then needs no lookup.</summary>
    int _last;

    public List<string> Texts { get; } = [];

    public int Add(ReadOnlySpan<char> text, out bool isNew)
    {
        isNew = Texts.Count == 0 || !(text.SequenceEqual(Texts[_last]) || _numbers.TryGetValue(text, out _last));
        if (isNew)
        {
            Texts.Add(text.ToString());
            _numbers.Dictionary.Add(Texts[^1], _last = Texts.Count - 1);
        }
        return _last;
    }

    public string Intern(string text) => Texts[Add(text, out _)];
}
