using System.IO.Pipelines;

namespace Pipeline.Features.Common.Downloads;

/// <summary>An array with an object for each row.</summary>
sealed class JsonTableWriter(PipeWriter pipe, IReadOnlyList<TableColumn> columns) : ITableWriter
{
    readonly Utf8JsonWriter _writer = new(pipe);

    public string MediaType => "application/json; charset=utf-8";

    public string Extension => ".json";

    public ValueTask BeginAsync(CancellationToken cancellationToken)
    {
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
        return ValueTask.CompletedTask;
    }

    public async ValueTask EndPageAsync(CancellationToken cancellationToken)
    {
        await _writer.FlushAsync(cancellationToken);
        await pipe.FlushAsync(cancellationToken);
    }

    public async ValueTask EndAsync(CancellationToken cancellationToken)
    {
        _writer.WriteEndArray();
        await _writer.FlushAsync(cancellationToken);
    }
}
