using System.Runtime.InteropServices;
using System.Text;
using Pipeline.Hosting.Lifetime;

namespace Pipeline.Support;

/// <summary>Sends what an <see cref="InProcessRun"/> writes to the console to that run's own output.</summary>
sealed class RoutedConsole(TextWriter original, Func<InProcessRun, TextWriter> select) : TextWriter
{
    static readonly Lazy<PosixSignalRegistration> Installed = new(() =>
    {
        Console.SetOut(new RoutedConsole(Console.Out, run => run.Output));
        Console.SetError(new RoutedConsole(Console.Error, run => run.Error));
        // Hosts handle SIGTERM by stopping only themselves, which would keep the test process alive.
        return PosixSignalRegistration.Create(PosixSignal.SIGTERM, _ => Environment.Exit(128 + HostProcess.SigTerm));
    });

    public static void Install() => _ = Installed.Value;

    /// <summary>A stream that decodes UTF-8 and passes the text on.</summary>
    public static Stream AsStream(TextWriter writer) => new DecodingStream(writer);

    public override Encoding Encoding => Encoding.UTF8;

    TextWriter Target => ProcessContext.Current is InProcessRun run ? select(run) : original;

    public override void Write(char value) => Target.Write(value);

    public override void Write(string? value) => Target.Write(value);

    /// <summary>In a derived class, all other write methods of <see cref="MemoryStream"/> call this one.</summary>
    sealed class DecodingStream(TextWriter writer) : MemoryStream
    {
        readonly Decoder _decoder = Encoding.UTF8.GetDecoder();

        public override void Write(byte[] buffer, int offset, int count)
        {
            var text = new char[Encoding.UTF8.GetMaxCharCount(count)];
            writer.Write(text, 0, _decoder.GetChars(buffer, offset, count, text, 0));
        }
    }
}

/// <summary>Splits text into lines. A flush ends the last line.</summary>
sealed class LineWriter(Action<string> onLine) : TextWriter
{
    readonly StringBuilder _line = new();

    public override Encoding Encoding => Encoding.UTF8;

    public override void Write(char value)
    {
        if (value != '\n')
        {
            _line.Append(value);
            return;
        }
        onLine(_line.ToString().TrimEnd('\r'));
        _line.Clear();
    }

    public override void Flush()
    {
        if (_line.Length > 0)
            Write('\n');
    }
}
