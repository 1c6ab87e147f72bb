using System.ComponentModel;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Pipeline.Analysis.Python;

/// <summary>Linux system calls that .NET doesn't expose: file descriptor passing, shared memory and pidfds.</summary>
static unsafe partial class LinuxSyscalls
{
    const int SolSocket = 1,
        ScmRights = 1,
        SoPeerCredentials = 17,
        MsgDontWait = 0x40,
        MsgCloseOnExec = 0x40000000,
        MsgControlTruncated = 0x8;
    const int ErrorTryAgain = 11,
        ErrorInterrupted = 4,
        PidfdSendSignal = 424,
        GetSeals = 1034,
        RequiredSeals = 0x1 | 0x2 | 0x4,
        DescriptorsMax = 64;

    [StructLayout(LayoutKind.Sequential)]
    struct MessageHeader
    {
        public nint Name;
        public uint NameBytes;
        public IoVector* Vectors;
        public nuint VectorCount;
        public byte* Control;
        public nuint ControlBytes;
        public int Flags;
    }

    [StructLayout(LayoutKind.Sequential)]
    struct IoVector
    {
        public byte* Start;
        public nuint Bytes;
    }

    /// <summary>Reads the available bytes and any attached file descriptors, without blocking.</summary>
    /// <returns>The number of bytes read, 0 at the end of the stream, or -1 if no data is available yet.</returns>
    public static int Receive(Socket socket, Span<byte> buffer, Queue<int> descriptors)
    {
        const int controlBytes = 16 + (DescriptorsMax * 4);
        var control = stackalloc byte[controlBytes];
        fixed (byte* start = buffer)
        {
            var vector = new IoVector { Start = start, Bytes = (nuint)buffer.Length };
            var header = new MessageHeader
            {
                Vectors = &vector,
                VectorCount = 1,
                Control = control,
                ControlBytes = controlBytes,
            };
            var read = (int)RecvMsg((int)socket.Handle, &header, MsgDontWait | MsgCloseOnExec);
            if (read < 0)
                return Marshal.GetLastPInvokeError() is ErrorTryAgain or ErrorInterrupted
                    ? -1
                    : throw new SocketException(Marshal.GetLastPInvokeError());
            if ((header.Flags & MsgControlTruncated) != 0)
                throw new FrameException("received more file descriptors than expected");
            for (
                nuint offset = 0;
                offset + 16 <= header.ControlBytes && *(nuint*)(control + offset) is var length && length >= 16;
                offset += (length + 7) & ~(nuint)7
            )
                if (*(int*)(control + offset + 8) == SolSocket && *(int*)(control + offset + 12) == ScmRights)
                    for (nuint i = 16; i + 4 <= length; i += 4)
                        descriptors.Enqueue(*(int*)(control + offset + i));
            return read;
        }
    }

    /// <summary>Returns the peer's process id (SO_PEERCRED) in this process's PID namespace.</summary>
    public static int GetPeerProcessId(Socket socket)
    {
        Span<byte> credentials = stackalloc byte[12];
        socket.GetRawSocketOption(SolSocket, SoPeerCredentials, credentials);
        return MemoryMarshal.Read<int>(credentials);
    }

    /// <summary>
    /// Maps a worker's memfd after checking that it is sealed against resizing. If the worker could shrink it, a read
    /// would crash this process.
    /// </summary>
    public static nint Map(SafeFileHandle memory, long bytes)
    {
        var descriptor = (int)memory.DangerousGetHandle();
        if (
            (Fcntl(descriptor, GetSeals, 0) & RequiredSeals) != RequiredSeals
            || RandomAccess.GetLength(memory) != bytes
        )
            throw new FrameException("the shared memory does not match the request");
        var start = MMap(0, (nuint)bytes, 3, 1, descriptor, 0);
        return start != -1 ? start : throw new Win32Exception(Marshal.GetLastPInvokeError());
    }

    public static void Unmap(nint start, long bytes) => _ = MUnmap(start, (nuint)bytes);

    /// <summary>Frees the pages of a range. They read as zeros afterwards.</summary>
    public static void PunchHole(SafeFileHandle memory, long offset, long bytes) =>
        _ = FAllocate((int)memory.DangerousGetHandle(), 3, offset, bytes);

    /// <summary>Sends SIGKILL through a pidfd, so it can't hit another process that has reused the id.</summary>
    public static void Kill(SafeFileHandle pidfd)
    {
        if (!pidfd.IsClosed)
            _ = SysCall(PidfdSendSignal, (int)pidfd.DangerousGetHandle(), 9, 0, 0);
    }

    /// <summary>Returns the process id of a pidfd, or null if the process no longer exists.</summary>
    public static int? GetProcessId(SafeFileHandle pidfd)
    {
        var line = File.ReadLines($"/proc/self/fdinfo/{pidfd.DangerousGetHandle()}")
            .FirstOrDefault(l => l.StartsWith("Pid:", StringComparison.Ordinal));
        return line is not null && int.TryParse(line.AsSpan(4), out var processId) && processId > 0 ? processId : null;
    }

    public static void Close(int descriptor) => _ = CloseDescriptor(descriptor);

    [LibraryImport("libc", EntryPoint = "recvmsg", SetLastError = true)]
    private static partial nint RecvMsg(int socket, MessageHeader* header, int flags);

    [LibraryImport("libc", EntryPoint = "mmap", SetLastError = true)]
    private static partial nint MMap(nint address, nuint bytes, int protection, int flags, int descriptor, nint offset);

    [LibraryImport("libc", EntryPoint = "munmap")]
    private static partial int MUnmap(nint start, nuint bytes);

    [LibraryImport("libc", EntryPoint = "fallocate")]
    private static partial int FAllocate(int descriptor, int mode, long offset, long bytes);

    [LibraryImport("libc", EntryPoint = "fcntl")]
    private static partial int Fcntl(int descriptor, int command, int value);

    [LibraryImport("libc", EntryPoint = "syscall")]
    private static partial nint SysCall(nint number, nint descriptor, nint signal, nint details, nint flags);

    [LibraryImport("libc", EntryPoint = "close")]
    private static partial int CloseDescriptor(int descriptor);
}
