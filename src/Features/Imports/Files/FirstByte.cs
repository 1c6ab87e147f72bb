using System.Buffers;
using System.IO.Pipelines;

namespace Pipeline.Features.Imports.Files;

/// <summary>Peeks at the start of a text to tell JSON from CSV.</summary>
static class FirstByte
{
    /// <summary>A text that starts with more whitespace counts as empty.</summary>
    const int WhitespaceBytesMax = 1024 * 1024;

    /// <returns>The first byte that isn't whitespace, or null. Nothing is consumed.</returns>
    public static async Task<byte?> PeekAsync(PipeReader utf8, CancellationToken cancellationToken)
    {
        for (long seen = 0; ; )
        {
            var read = await utf8.ReadAsync(cancellationToken);
            var first = FirstIn(read.Buffer.Slice(seen));
            seen = read.Buffer.Length;
            utf8.AdvanceTo(read.Buffer.Start, first is null ? read.Buffer.End : read.Buffer.Start);
            if (first is not null || read.IsCompleted || seen > WhitespaceBytesMax)
                return first;
        }
    }

    static byte? FirstIn(ReadOnlySequence<byte> text)
    {
        var reader = new SequenceReader<byte>(text);
        reader.AdvancePastAny(" \t\r\n"u8);
        return reader.TryPeek(out var first) ? first : null;
    }
}
