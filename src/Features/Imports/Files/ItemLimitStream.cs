namespace Pipeline.Features.Imports.Files;

/// <summary>
/// Throws if a single item of a file exceeds a size limit. Parsers hold one item in memory at a time, and a file in the
/// wrong format may look like one huge item.
/// </summary>
sealed class ItemLimitStream(Stream inner, int bytesMax = ItemLimitStream.BytesMaxDefault) : ForwardingStream(inner)
{
    /// <summary>A task with brush masks can take several MiB.</summary>
    public const int BytesMaxDefault = 64 * 1024 * 1024;

    long _bytes;

    public void StartNextItem() => _bytes = 0;

    protected override int OnRead(int bytes) =>
        (_bytes += bytes) <= bytesMax
            ? bytes
            : throw new InvalidDataException(
                $"One item of the file has more than {bytesMax / 1024 / 1024} MiB. Check that the file is a list of "
                    + "tasks, events or rows, and that every quote and bracket is closed."
            );
}
