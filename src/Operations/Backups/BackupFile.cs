using System.Security.Cryptography;

namespace Pipeline.Operations.Backups;

/// <summary>
/// A dump in <c>pg_dump</c>'s custom format, with a checksum file that <c>sha256sum -c</c> reads. Backups contain
/// personal data, so only their owner can read them.
/// </summary>
static class BackupFile
{
    const string Checksum = ".sha256",
        TempSuffix = ".part";

    static readonly byte[] Magic = "PGDMP"u8.ToArray();

    /// <summary>Creates the file atomically from what <paramref name="write"/> writes to a temporary path.</summary>
    public static async Task WriteAsync(string file, Func<string, Task> write, CancellationToken cancellationToken)
    {
        if (File.Exists(file))
            throw new BackupException($"{file} already exists. Choose another name or move the file.");
        var tempFile = file + TempSuffix;
        try
        {
            await CreateAsync(tempFile, [], cancellationToken);
            await write(tempFile);
            // Write the checksum first, so a backup never exists without one.
            var line = $"{await HashAsync(tempFile, cancellationToken)}  {Path.GetFileName(file)}\n";
            await CreateAsync(file + Checksum, Encoding.UTF8.GetBytes(line), cancellationToken);
            File.Move(tempFile, file);
        }
        finally
        {
            File.Delete(tempFile);
        }
    }

    /// <summary>Creates a file that only its owner can access.</summary>
    public static async Task CreateAsync(string file, byte[] content, CancellationToken cancellationToken)
    {
        var options = new FileStreamOptions { Mode = FileMode.Create, Access = FileAccess.Write };
        if (!OperatingSystem.IsWindows())
            options.UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite;
        await using var stream = new FileStream(file, options);
        await stream.WriteAsync(content, cancellationToken);
        stream.Flush(flushToDisk: true);
    }

    /// <returns>The file's SHA-256, and whether there was a checksum file to compare it with.</returns>
    /// <exception cref="BackupException">The file is not a backup, or it is damaged.</exception>
    public static async Task<(string Hash, bool IsChecked)> VerifyAsync(
        string file,
        CancellationToken cancellationToken
    )
    {
        if (!File.Exists(file))
            throw new BackupException($"The file {file} does not exist.");
        var header = new byte[Magic.Length];
        await using (var stream = File.OpenRead(file))
            if (
                await stream.ReadAtLeastAsync(header, header.Length, throwOnEndOfStream: false, cancellationToken)
                    < header.Length
                || !header.SequenceEqual(Magic)
            )
                throw new BackupException($"{file} is not a backup. Use a file that pipeline backup wrote.");
        var hash = await HashAsync(file, cancellationToken);
        if (!File.Exists(file + Checksum))
            return (hash, false);
        var expected = (await File.ReadAllTextAsync(file + Checksum, cancellationToken)).Split(' ')[0];
        return expected == hash
            ? (hash, true)
            : throw new BackupException(
                $"{file} is damaged: its SHA-256 does not match {Path.GetFileName(file)}{Checksum}. "
                    + "Use another copy or an earlier backup."
            );
    }

    static async Task<string> HashAsync(string file, CancellationToken cancellationToken)
    {
        await using var stream = File.OpenRead(file);
        return Convert.ToHexStringLower(await SHA256.HashDataAsync(stream, cancellationToken));
    }
}
