namespace Pipeline.Processors.Events;

/// <summary>
/// Interns strings that are decoded from UTF-8, because the same users, projects and tools occur in many events. The
/// pool is cleared when it is full. It isn't thread-safe.
/// </summary>
sealed class Utf8StringPool
{
    const int MaxStrings = 5000;

    readonly HashSet<string> _strings = [];

    public string Get(ReadOnlySpan<byte> utf8)
    {
        Span<char> text = stackalloc char[utf8.Length];
        text = text[..Encoding.UTF8.GetChars(utf8, text)];
        var lookup = _strings.GetAlternateLookup<ReadOnlySpan<char>>();
        if (lookup.TryGetValue(text, out var cached))
            return cached;
        if (_strings.Count >= MaxStrings)
            _strings.Clear();
        var created = new string(text);
        _strings.Add(created);
        return created;
    }
}
