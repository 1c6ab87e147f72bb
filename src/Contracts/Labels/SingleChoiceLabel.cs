using System.Buffers;

namespace Pipeline.Contracts.Labels;

/// <summary>
/// A fast path for the most common label: one choice for one question, in plain ASCII, exactly as
/// <see cref="LabelWriter"/> writes it. A label is parsed four times between a file and PostgreSQL. Whatever matches
/// here is valid, and <see cref="LabelReader"/> parses everything else.
/// </summary>
ref struct SingleChoiceLabel
{
    static readonly SearchValues<byte> Plain = SearchValues.Create([
        .. Enumerable.Range(' ', '~' - ' ' + 1).Where(c => c is not ('"' or '\\')).Select(c => (byte)c),
    ]);

    ReadOnlySpan<byte> _rest,
        _taskId,
        _question,
        _choice,
        _submissionId,
        _taskHash;
    bool _isPartial;

    public static bool TryParse(ReadOnlySpan<byte> data, out SingleChoiceLabel label)
    {
        label = new() { _rest = data };
        return label.Parse();
    }

    public readonly Label ToLabel() =>
        new(Text(_taskId), [new(Text(_question), AnswerKind.Choices) { Choices = [IdText.Normal(Text(_choice))] }])
        {
            SubmissionId = _submissionId.IsEmpty ? null : Text(_submissionId),
            TaskHash = _taskHash.IsEmpty ? null : Text(_taskHash),
            IsPartial = _isPartial,
        };

    static string Text(ReadOnlySpan<byte> ascii) => Encoding.ASCII.GetString(ascii);

    bool Parse()
    {
        _taskId = ReadString("{\"taskId\":\""u8);
        _question = ReadString(",\"answers\":[{\"question\":\""u8);
        _choice = ReadString(",\"choices\":[\""u8);
        if (_taskId is [] or [(byte)'*'] || _question.IsEmpty || _choice.IsEmpty || !Skip("]}]"u8))
            return false;
        _submissionId = ReadString(",\"submissionId\":\""u8);
        _taskHash = ReadString(",\"taskHash\":\""u8);
        _isPartial = Skip(",\"partial\":true"u8);
        return _rest is [(byte)'}'];
    }

    /// <returns>Empty, without advancing, unless the prefix is followed by a short, plain text and a quote.</returns>
    ReadOnlySpan<byte> ReadString(scoped ReadOnlySpan<byte> prefix)
    {
        var text = _rest.StartsWith(prefix) ? _rest[prefix.Length..] : [];
        var length = text.IndexOfAnyExcept(Plain);
        if (length is < 1 or > EventLimits.KeyCharactersMax || text[length] != '"')
            return [];
        _rest = text[(length + 1)..];
        return text[..length];
    }

    bool Skip(scoped ReadOnlySpan<byte> expected)
    {
        if (!_rest.StartsWith(expected))
            return false;
        _rest = _rest[expected.Length..];
        return true;
    }
}
