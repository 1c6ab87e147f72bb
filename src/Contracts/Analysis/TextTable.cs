namespace Pipeline.Contracts.Analysis;

/// <summary>Interns strings and assigns each distinct string a zero-based index.</summary>
sealed class TextTable
{
    readonly Dictionary<string, int>.AlternateLookup<ReadOnlySpan<char>> _indexes = new Dictionary<
        string,
        int
    >().GetAlternateLookup<ReadOnlySpan<char>>();

    /// <summary>The most recent index. It saves a lookup when the same string occurs several times in a row.</summary>
    int _lastIndex;

    public List<string> Texts { get; } = [];

    public int Add(ReadOnlySpan<char> text, out bool isNew)
    {
        isNew =
            Texts.Count == 0 || !(text.SequenceEqual(Texts[_lastIndex]) || _indexes.TryGetValue(text, out _lastIndex));
        if (isNew)
        {
            Texts.Add(text.ToString());
            _indexes.Dictionary.Add(Texts[^1], _lastIndex = Texts.Count - 1);
        }
        return _lastIndex;
    }

    public string Intern(string text) => Texts[Add(text, out _)];
}
