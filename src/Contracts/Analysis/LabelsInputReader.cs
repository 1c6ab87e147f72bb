using System.Buffers;
using System.Security.Cryptography;
using Pipeline.Contracts.Labels;

namespace Pipeline.Contracts.Analysis;

/// <summary>Reads <c>input.labels</c>: a list of <c>[task, worker, label]</c>, or a project reference.</summary>
sealed class LabelsInputReader
{
    const string Path = LabelsInput.Path;

    const int MaxRows = 2_000_000,
        MaxDistinctLabels = 100_000;

    /// <summary>The maximum total of spans, boxes or choices. A repeated label's choices count once.</summary>
    const int MaxItems = 2_000_000;

    const int MaxLabelBytes = 1024 * 1024,
        MaxCharacters = LabelLimits.ClassCharactersMax,
        NoLabel = -1;

    const string InvalidRowMessage = "Expected a list of three values: [task, worker, label].";

    readonly TextTable _tasks = new(),
        _workers = new(),
        _classes = new(),
        _choiceJson = new();

    /// <summary>
    /// Caches the answer index for each entry of <see cref="_choiceJson"/>, so repeated choices are parsed once.
    /// </summary>
    readonly List<int> _choiceAnswers = [];
    readonly List<LabelAnswer> _answers = [];
    readonly List<LabelRow> _rows = [];
    readonly ArrayBufferWriter<char> _buffer = new();
    AnswerKind _kind;
    int _rowIndex,
        _itemCount;

    enum Column
    {
        Task,
        Worker,
        Label,
    }

    /// <param name="json">The buffer that <paramref name="reader"/> reads from.</param>
    public static AnalysisInput Read(ref Utf8JsonReader reader, ReadOnlySpan<byte> json) =>
        reader.TokenType switch
        {
            JsonTokenType.StartArray => new LabelsInputReader().ReadRows(ref reader, json),
            JsonTokenType.StartObject => ReadProject(ref reader),
            _ => throw JsonFields.Invalid(
                Path,
                "labels must be a list of [task, worker, label], or an object with a project_id."
            ),
        };

    static ProjectLabelsInput ReadProject(ref Utf8JsonReader reader)
    {
        var (fields, input) = (new JsonFields(Path), new ProjectLabelsInput("", null));
        while (fields.MoveNext(ref reader, out var name))
            input = name switch
            {
                "project_id" => input with
                {
                    ProjectId = fields.ReadString(ref reader, EventLimits.KeyCharactersMax) ?? "",
                },
                "question" => input with { Question = fields.ReadString(ref reader, EventLimits.KeyCharactersMax) },
                _ => throw fields.UnknownField("project_id, question"),
            };
        return input.ProjectId != ""
            ? input
            : throw JsonFields.Invalid($"{Path}/project_id", "project_id is required.");
    }

    LabelsInput ReadRows(ref Utf8JsonReader reader, ReadOnlySpan<byte> json)
    {
        var start = (int)reader.TokenStartIndex;
        for (; MoveNext(ref reader); _rowIndex++)
        {
            if (_rowIndex == MaxRows)
                throw TooLarge($"{MaxRows} labels");
            EnsureValidRow(reader.TokenType == JsonTokenType.StartArray && MoveNext(ref reader));
            var task = ReadText(ref reader, _tasks, Column.Task);
            EnsureValidRow(MoveNext(ref reader));
            var worker = ReadText(ref reader, _workers, Column.Worker);
            EnsureValidRow(MoveNext(ref reader));
            var labelStart = (int)reader.TokenStartIndex;
            reader.Skip();
            if (ReadLabel(json[labelStart..(int)reader.BytesConsumed]) is not NoLabel and var answer)
                _rows.Add(new(task, worker, answer));
            EnsureValidRow(!MoveNext(ref reader));
        }
        var digest = SHA256.HashData(json[start..(int)reader.BytesConsumed]);
        return new(_kind, _rows.ToArray(), _tasks.Texts, _workers.Texts, _answers, digest);
    }

    int ReadLabel(ReadOnlySpan<byte> label)
    {
        if (label.Length > MaxLabelBytes)
            throw Invalid(Column.Label, $"The label has {label.Length} bytes, but the limit is {MaxLabelBytes}.");
        if (label is [(byte)'[', .. var items] && items.TrimStart(" \t\r\n"u8)[0] == '[')
            return ReadRegions(label);
        var index = _choiceJson.Add(Decode(label), out var isNew);
        if (isNew)
            _choiceAnswers.Add(
                index < MaxDistinctLabels ? ReadChoices(label) : throw TooLarge($"{MaxDistinctLabels} different labels")
            );
        return _choiceAnswers[index];
    }

    int ReadChoices(ReadOnlySpan<byte> label)
    {
        var reader = new Utf8JsonReader(label);
        var (isList, choices) = (label[0] == '[', new List<string>(1));
        if (isList)
            reader.Read();
        for (var count = 1; MoveNext(ref reader); count++)
        {
            if (count > LabelLimits.ItemsMax)
                throw Invalid(Column.Label, $"A label is limited to {LabelLimits.ItemsMax} choices.");
            if (reader.TokenType != JsonTokenType.Null)
                choices.Add(IdText.Normal(_classes.Texts[ReadText(ref reader, _classes, Column.Label)]));
        }
        choices.RemoveAll(choice => choice == "");
        return choices.Count > 0 ? Add(new("", AnswerKind.Choices) { Choices = choices })
            : isList ? Add(new("", AnswerKind.Other))
            : NoLabel;
    }

    int ReadRegions(ReadOnlySpan<byte> label)
    {
        var reader = new Utf8JsonReader(label);
        using var list = JsonDocument.ParseValue(ref reader);
        var kind = list.RootElement[0].GetArrayLength() < 4 ? AnswerKind.Spans : AnswerKind.Boxes;
        try
        {
            var regions = LabelReader.ReadRegions(list.RootElement, kind, "label");
            foreach (ref var region in regions.AsSpan())
                region = region with { Class = _classes.Intern(region.Class) };
            return Add(new("", kind) { Regions = regions });
        }
        catch (FormatException e)
        {
            throw Invalid(Column.Label, e.Message);
        }
    }

    int Add(LabelAnswer answer)
    {
        if (_kind == AnswerKind.Other)
            _kind = answer.Kind;
        else if (answer.Kind != AnswerKind.Other && answer.Kind != _kind)
            throw Invalid(
                Column.Label,
                $"This label has {answer.Kind.Name()}, but earlier ones have {_kind.Name()}. Send one kind in each request."
            );
        if ((_itemCount += answer.Choices.Count + answer.Regions.Count) > MaxItems)
            throw TooLarge($"{MaxItems} {_kind.Name()}");
        _answers.Add(answer);
        return _answers.Count - 1;
    }

    /// <returns>The text's index in <paramref name="table"/>.</returns>
    int ReadText(ref Utf8JsonReader reader, TextTable table, Column column)
    {
        var text = reader.TokenType switch
        {
            _ when reader.ValueSpan.Length > MaxLabelBytes => throw InvalidText(column),
            JsonTokenType.String when reader.ValueIsEscaped => reader.GetString().AsSpan(),
            JsonTokenType.Number when reader.ValueSpan.ContainsAny(".eE"u8) => LabelReader.FormatNumber(
                reader.ValueSpan
            ) ?? throw InvalidText(column),
            JsonTokenType.String or JsonTokenType.Number => Decode(reader.ValueSpan),
            JsonTokenType.True or JsonTokenType.False when column == Column.Label => Decode(reader.ValueSpan),
            _ => throw InvalidText(column),
        };
        var index = table.Add(text, out var isNew);
        return !isNew || IsValid(text, column) ? index : throw InvalidText(column);
    }

    static bool IsValid(ReadOnlySpan<char> text, Column column)
    {
        var length = 0;
        foreach (var rune in text.EnumerateRunes())
            if (Rune.IsControl(rune) || ++length > MaxCharacters)
                return false;
        return length > 0 || column == Column.Label;
    }

    /// <returns>A span that is valid until the next call.</returns>
    ReadOnlySpan<char> Decode(ReadOnlySpan<byte> utf8)
    {
        var characters = _buffer.GetSpan(utf8.Length);
        return characters[..Encoding.UTF8.GetChars(utf8, characters)];
    }

    static bool MoveNext(ref Utf8JsonReader reader) => reader.Read() && reader.TokenType != JsonTokenType.EndArray;

    void EnsureValidRow(bool isValid)
    {
        if (!isValid)
            throw JsonFields.Invalid(Path + "/" + _rowIndex, InvalidRowMessage);
    }

    AnalysisException InvalidText(Column column) =>
        Invalid(
            column,
            $"{column}s must be numbers, or strings of 1 to {MaxCharacters} characters without control characters."
                + (column == Column.Label ? " A label can also be a list of those, of spans or of boxes." : "")
        );

    AnalysisException Invalid(Column column, string message) =>
        JsonFields.Invalid($"{Path}/{_rowIndex}/{column:D}", message);

    static AnalysisException TooLarge(string limit) =>
        new(new AnalysisFault(AnalysisFaultCode.TooLarge, $"A request is limited to {limit}.", Path));
}
