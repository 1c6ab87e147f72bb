namespace Pipeline.Contracts.Analysis;

/// <summary>Numbers texts from 0, and allocates each of them only once.</summary>
sealed class TextTable
{
    readonly Dictionary<string, int>.AlternateLookup<ReadOnlySpan<char>> _numbers = new Dictionary<
        string,
        int
    >().GetAlternateLookup<ReadOnlySpan<char>>();

    public List<string> Texts { get; } = [];

    public int Add(ReadOnlySpan<char> text, out bool isNew)
    {
        isNew = !_numbers.TryGetValue(text, out var number);
        if (isNew)
        {
            Texts.Add(text.ToString());
            _numbers.Dictionary.Add(Texts[^1], number = Texts.Count - 1);
        }
        return number;
    }

    public string Intern(string text) => Texts[Add(text, out _)];
}
