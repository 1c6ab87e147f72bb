namespace Pipeline.Ingest.Transforms;

/// <summary>Finds the records of a file: JSON values one after another, or the items of an array.</summary>
static class JsonRecords
{
    /// <summary>If the file isn't valid JSON, each line is a record, so that the invalid ones are reported.</summary>
    public static List<(int Line, ReadOnlyMemory<byte> Text)> Split(ReadOnlyMemory<byte> file)
    {
        List<(int, ReadOnlyMemory<byte>)> records = [];
        try
        {
            var reader = new Utf8JsonReader(file.Span, EventParser.ReaderOptions with { AllowMultipleValues = true });
            for (int line = 1, counted = 0; reader.Read(); )
            {
                if (reader is { CurrentDepth: 0, TokenType: JsonTokenType.StartArray or JsonTokenType.EndArray })
                    continue;
                var start = (int)reader.TokenStartIndex;
                reader.Skip();
                (line, counted) = (line + file.Span[counted..start].Count((byte)'\n'), start);
                records.Add((line, file[start..(int)reader.BytesConsumed]));
            }
        }
        catch (JsonException)
        {
            records.Clear();
            var line = 0;
            foreach (var range in file.Span.Split((byte)'\n'))
                if ((++line, file[range].Trim(" \t\r"u8)) is (_, { IsEmpty: false }) record)
                    records.Add(record);
        }
        return records;
    }
}
