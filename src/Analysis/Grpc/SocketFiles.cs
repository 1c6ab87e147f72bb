using System.Net.Sockets;
using System.Runtime.Versioning;

namespace Pipeline.Analysis.Grpc;

/// <summary>
/// Binds Unix sockets that only the current user can access. Each has a file <c>PATH.lock</c>, which stays locked while
/// the process runs. The OS releases the lock even if the process is killed, so the next process can distinguish a
/// stale socket from one that is in use. A socket that Kestrel binds would briefly be open to other users.
/// </summary>
sealed class SocketFiles : IDisposable
{
    const UnixFileMode OwnerOnly = UnixFileMode.UserRead | UnixFileMode.UserWrite;

    readonly List<FileStream> _locks = [];

    /// <exception cref="IOException">The socket is in use, or another file exists at its path.</exception>
    public Socket Bind(UnixDomainSocketEndPoint endpoint)
    {
        if (OperatingSystem.IsWindows())
            throw new PlatformNotSupportedException(
                "On Windows, a Unix socket can't be restricted to one user. Use GrpcAddress instead."
            );
        var path = endpoint.ToString();
        // Take the lock, remove any stale socket, and restrict the new socket's permissions before it starts listening.
        // A leftover lock file means that the previous process was killed.
        var wasKilled = File.Exists(path + ".lock");
        _locks.Add(AcquireLock(path));
        if (wasKilled && IsSocket(path))
            RemoveStale(path, endpoint);
        else if (Path.Exists(path))
            throw PathExistsError(path);
        var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        try
        {
            socket.Bind(endpoint);
            File.SetUnixFileMode(path, OwnerOnly);
            return socket;
        }
        catch (Exception e) when (e is SocketException or IOException or UnauthorizedAccessException)
        {
            socket.Dispose();
            throw new IOException($"{path} could not be created: {e.Message}", e);
        }
    }

    [UnsupportedOSPlatform("windows")]
    static FileStream AcquireLock(string path)
    {
        try
        {
            return new FileStream(
                path + ".lock",
                new FileStreamOptions
                {
                    Mode = FileMode.OpenOrCreate,
                    Access = FileAccess.ReadWrite,
                    Share = FileShare.None,
                    UnixCreateMode = OwnerOnly,
                    Options = FileOptions.DeleteOnClose,
                }
            );
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new IOException(
                $"The socket {path} is in use by another process, or could not be created: {e.Message}",
                e
            );
        }
    }

    /// <summary>.NET doesn't report a file's type, but opening a socket fails with an error of its own.</summary>
    static bool IsSocket(string path)
    {
        const int LinuxEnxio = 6,
            MacEopnotsupp = 102;
        try
        {
            File.OpenHandle(path, FileMode.Open, FileAccess.ReadWrite).Dispose();
            return false;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return e.HResult == (OperatingSystem.IsMacOS() ? MacEopnotsupp : LinuxEnxio);
        }
    }

    /// <summary>Deletes the socket only if it refuses connections. Another program may be listening on it.</summary>
    static void RemoveStale(string path, UnixDomainSocketEndPoint endpoint)
    {
        using var probe = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified)
        {
            Blocking = false,
        };
        try
        {
            probe.Connect(endpoint);
        }
        catch (SocketException e) when (e.SocketErrorCode == SocketError.ConnectionRefused)
        {
            File.Delete(path);
            return;
        }
        catch (SocketException)
        {
            // Any other error, such as a full backlog, may mean that a process is listening.
        }
        throw PathExistsError(path);
    }

    static IOException PathExistsError(string path) =>
        new($"{path} already exists and is not a stale socket. Remove it, or choose another path.");

    public void Dispose() => _locks.ForEach(l => l.Dispose());
}
