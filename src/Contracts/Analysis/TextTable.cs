namespace Pipeline.Contracts.Analysis;

/// <summary>Interns strings and assigns each distinct string a zero-based index.</summary>
sealed class TextTable
{
    readonly Dictionary<string, int>.AlternateLookup<ReadOnlySpan<char>> _numbers = new Dictionary<
        string,
        int
    >().GetAlternateLookup<ReadOnlySpan<char>>();

    /// <summary>The most recent index. It saves a lookup when the same string occurs several times in a row.</summary>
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
