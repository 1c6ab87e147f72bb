using System.Net.Sockets;
using Pipeline.Analysis.Grpc;

namespace Pipeline.Unit.Tests.Analysis.Grpc;

/// <summary>Tests the ownership and cleanup of a Unix socket file.</summary>
public sealed class SocketFilesTests : IDisposable
{
    readonly string _folder = Directory.CreateTempSubdirectory("pipeline-test-socket-").FullName;

    string SocketPath => Path.Combine(_folder, "engine.sock");

    UnixDomainSocketEndPoint EndPoint => new(SocketPath);

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public void The_socket_file_is_private_to_the_user_and_is_deleted_with_its_server()
    {
        using (var files = new SocketFiles())
        using (var socket = files.Bind(EndPoint))
        {
            socket.Listen();
            Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, new FileInfo(SocketPath).UnixFileMode);
        }
        Assert.Empty(Directory.GetFiles(_folder));
    }

    [Fact]
    public void A_socket_file_left_by_a_killed_process_is_replaced()
    {
        CreateStaleSocketFile();
        File.WriteAllText(SocketPath + ".lock", "");
        using var files = new SocketFiles();
        using var socket = files.Bind(EndPoint);
        socket.Listen();
        Connect();
    }

    [Fact]
    public void A_socket_file_that_is_in_use_is_not_replaced()
    {
        using var files = new SocketFiles();
        using var socket = files.Bind(EndPoint);
        socket.Listen();
        using var others = new SocketFiles();
        Assert.Contains(
            "in use by another process",
            Assert.Throws<IOException>(() => others.Bind(EndPoint)).Message,
            StringComparison.Ordinal
        );
        Connect();

        // This socket belongs to another program, which doesn't use the lock file.
        var otherPath = Path.Combine(_folder, "other");
        using var other = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        other.Bind(new UnixDomainSocketEndPoint(otherPath));
        other.Listen();
        File.WriteAllText(otherPath + ".lock", "");
        Assert.Throws<IOException>(() => others.Bind(new UnixDomainSocketEndPoint(otherPath)));
        Assert.True(File.Exists(otherPath));
    }

    [Theory]
    [InlineData("a dead letter")]
    [InlineData("")]
    public void A_regular_file_is_kept_although_a_lock_file_was_left(string content)
    {
        File.WriteAllText(SocketPath, content);
        File.WriteAllText(SocketPath + ".lock", "");
        using var files = new SocketFiles();
        Assert.Throws<IOException>(() => files.Bind(EndPoint));
        Assert.Equal(content, File.ReadAllText(SocketPath));
    }

    [Fact]
    public void Bind_fails_on_a_regular_file_or_in_a_missing_folder()
    {
        File.WriteAllText(SocketPath, "a dead letter");
        using var files = new SocketFiles();
        Assert.Throws<IOException>(() => files.Bind(EndPoint));
        Assert.Equal("a dead letter", File.ReadAllText(SocketPath));
        Assert.Throws<IOException>(() =>
            files.Bind(new UnixDomainSocketEndPoint(Path.Combine(_folder, "no", "folder")))
        );
    }

    void Connect()
    {
        using var client = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        client.Connect(EndPoint);
    }

    /// <summary>
    /// Creates a socket file without a listener. Closing a socket deletes its file, so the file is renamed first.
    /// </summary>
    void CreateStaleSocketFile()
    {
        var bound = Path.Combine(_folder, "bound");
        using var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        socket.Bind(new UnixDomainSocketEndPoint(bound));
        File.Move(bound, SocketPath);
    }
}
