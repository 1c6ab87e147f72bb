using System.IO.MemoryMappedFiles;

namespace Pipeline.Analysis.Python;

/// <summary>
/// Shared memory that is backed by a temporary file, which works on every operating system. The file is preallocated,
/// so a full disk causes an exception here instead of a crash at the first write.
/// </summary>
sealed class TemporaryMemory : IMapping
{
    readonly MemoryMappedFile _mapped;
    readonly MemoryMappedViewAccessor _view;

    public TemporaryMemory(long bytes)
    {
        FilePath = Path.Combine(Path.GetTempPath(), $"pipeline-python-{Guid.NewGuid():N}");
        var options = new FileStreamOptions
        {
            Mode = FileMode.CreateNew,
            Access = FileAccess.ReadWrite,
            Share = FileShare.ReadWrite | FileShare.Delete,
            Options = FileOptions.DeleteOnClose,
            PreallocationSize = bytes,
        };
        if (!OperatingSystem.IsWindows())
            options.UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite;
        var stream = new FileStream(FilePath, options);
        try
        {
            _mapped = MemoryMappedFile.CreateFromFile(
                stream,
                null,
                bytes,
                MemoryMappedFileAccess.ReadWrite,
                HandleInheritability.None,
                leaveOpen: false
            );
            _view = _mapped.CreateViewAccessor(0, bytes);
        }
        catch
        {
            _mapped?.Dispose();
            stream.Dispose();
            throw;
        }
    }

    public string FilePath { get; }

    public nint Start => _view.SafeMemoryMappedViewHandle.DangerousGetHandle();

    /// <summary>
    /// Unlinks the file, so that a killed host doesn't leave it behind. Call this after both processes have opened it.
    /// Does nothing on Windows, which can't delete a mapped file.
    /// </summary>
    public void Unlink()
    {
        if (!OperatingSystem.IsWindows())
            System.IO.File.Delete(FilePath);
    }

    public void Release(long offset, long bytes)
    {
        // The file keeps its size until its worker exits.
    }

    public void Dispose()
    {
        _view.Dispose();
        _mapped.Dispose();
    }
}
