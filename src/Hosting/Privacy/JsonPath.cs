namespace Pipeline.Hosting.Privacy;

/// <summary>Tracks a JSON reader's position as a dotted path of field names, without array indexes.</summary>
sealed class JsonPath
{
    readonly Stack<int> _levels = [];
    byte[] _names = new byte[256];
    int _length;

    /// <summary>Call at the start of an object or array.</summary>
    public void EnterContainer() => _levels.Push(_length);

    public void ExitContainer() => _length = _levels.Pop();

    /// <summary>Call when the reader is at a property name.</summary>
    public void EnterProperty(ref Utf8JsonReader reader)
    {
        _length = _levels.Peek();
        if (_length > 0)
            Append("."u8);
        // A name with a lone surrogate can't be decoded, so its escaped form is used.
        if (reader.ValueIsEscaped && JsonStrings.HasOnlyScalarEscapes(reader.ValueSpan))
            Append(Encoding.UTF8.GetBytes(reader.GetString()!));
        else
            Append(reader.ValueSpan);
    }

    /// <summary>Returns whether the reader is at the given field, at any depth.</summary>
    /// <param name="field">A name or a dotted path.</param>
    public bool EndsWith(ReadOnlySpan<byte> field)
    {
        var path = _names.AsSpan(0, _length);
        return path.EndsWith(field) && (path.Length == field.Length || path[^(field.Length + 1)] == '.');
    }

    /// <summary>Returns whether the reader is at or inside the given field of the root object.</summary>
    public bool StartsWith(ReadOnlySpan<byte> field) =>
        _names.AsSpan(0, _length).StartsWith(field) && (_length == field.Length || _names[field.Length] == '.');

    public bool Contains(ReadOnlySpan<byte> text) => _names.AsSpan(0, _length).IndexOf(text) >= 0;

    /// <param name="depth">The number of enclosing objects, which rules out a single name that has dots.</param>
    public bool Is(ReadOnlySpan<byte> field, int depth) =>
        _levels.Count == depth && _names.AsSpan(0, _length).SequenceEqual(field);

    void Append(ReadOnlySpan<byte> text)
    {
        if (_length + text.Length > _names.Length)
            Array.Resize(ref _names, Math.Max(_names.Length * 2, _length + text.Length));
        text.CopyTo(_names.AsSpan(_length));
        _length += text.Length;
    }
}
