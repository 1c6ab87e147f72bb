using System.IO.Compression;
using System.Runtime.CompilerServices;

namespace Pipeline.Features.Labels.Agreement;

/// <param name="Consensus">A class, or a JSON list of several choices, of spans or of boxes.</param>
/// <param name="Share">For choices, the share of the labels that equal the consensus.</param>
/// <param name="DawidSkene">The most probable class if each person is weighted by their estimated errors.</param>
sealed record ConsensusRow(
    string Question,
    string ProjectId,
    string TaskId,
    string Consensus,
    int Labels,
    double Share,
    bool IsTied,
    double? Agreement,
    double? Certainty,
    string? DawidSkene,
    double? DawidSkeneProbability,
    string? Gold
);

/// <summary>
/// The column <c>label_results.consensus</c>: JSON arrays of rows, compressed. Every analysis replaces all rows, and one
/// value is much cheaper to replace than a table.
/// </summary>
sealed class ConsensusFile : IDisposable
{
    const int PageRows = 500;

    readonly MemoryStream _bytes = new();
    readonly GZipStream _compressed;

    public ConsensusFile() => _compressed = new(_bytes, CompressionLevel.Fastest);

    public static async IAsyncEnumerable<IEnumerable<ConsensusRow>> ReadAsync(
        byte[] bytes,
        [EnumeratorCancellation] CancellationToken cancellationToken = default
    )
    {
        await using var json = new GZipStream(new MemoryStream(bytes), CompressionMode.Decompress);
        await foreach (
            var page in JsonSerializer.DeserializeAsyncEnumerable<ConsensusRow[]>(
                json,
                topLevelValues: true,
                ApiJson.Options,
                cancellationToken
            )
        )
            yield return page!;
    }

    public void Add(IEnumerable<ConsensusRow> rows)
    {
        foreach (var page in rows.Chunk(PageRows))
            JsonSerializer.Serialize(_compressed, page, ApiJson.Options);
    }

    public byte[] Complete()
    {
        Dispose();
        return _bytes.ToArray();
    }

    public void Dispose()
    {
        _compressed.Dispose();
        _bytes.Dispose();
    }
}
