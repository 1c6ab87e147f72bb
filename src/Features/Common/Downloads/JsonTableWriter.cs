using System.Buffers;
using System.IO.Pipelines;

namespace Pipeline.Features.Common.Downloads;

/// <summary>An array with an object for each row.</summary>
/// <param name="asLines">Writes NDJSON instead: each object on a line of its own.</param>
sealed class JsonTableWriter(PipeWriter pipe, IReadOnlyList<TableColumn> columns, bool asLines = false) : ITableWriter
{
    readonly Utf8JsonWriter _writer = new(pipe);

    public string MediaType => asLines ? "application/x-ndjson" : "application/json; charset=utf-8";

    public string Extension => asLines ? ".ndjson" : ".json";

    public ValueTask BeginAsync(CancellationToken cancellationToken)
    {
        if (!asLines)
            _writer.WriteStartArray();
        return ValueTask.CompletedTask;
    }

    public ValueTask WriteAsync(IReadOnlyList<object?> cells, CancellationToken cancellationToken)
    {
        _writer.WriteStartObject();
        for (var i = 0; i < columns.Count; i++)
        {
            _writer.WritePropertyName(columns[i].Name);
            JsonSerializer.Serialize(_writer, cells[i], ApiJson.Options);
        }
        _writer.WriteEndObject();
        if (asLines)
        {
            _writer.Flush();
            _writer.Reset();
            pipe.Write("\n"u8);
        }
        return ValueTask.CompletedTask;
    }

    public async ValueTask EndPageAsync(CancellationToken cancellationToken)
    {
        await _writer.FlushAsync(cancellationToken);
        await pipe.FlushAsync(cancellationToken);
    }

    public async ValueTask EndAsync(CancellationToken cancellationToken)
    {
        if (!asLines)
            _writer.WriteEndArray();
        await _writer.FlushAsync(cancellationToken);
    }
}
