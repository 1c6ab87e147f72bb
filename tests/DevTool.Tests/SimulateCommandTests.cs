using System.IO.Compression;
using System.Text;
using Pipeline.Cli.Demo.Simulation;

namespace Pipeline.DevTool.Tests;

public sealed class SimulateCommandTests : IDisposable
{
    readonly string _folder = Directory.CreateTempSubdirectory("simulate-").FullName;

    [Fact]
    public async Task Simulate_writes_the_same_events_to_a_plain_and_a_gzip_file()
    {
        string plain = Path.Combine(_folder, "a.ndjson"),
            packed = Path.Combine(_folder, "a.ndjson.gz");
        Assert.Equal(
            0,
            await Run("--users", "3", "--days", "3", "--until", "2026-11-20", "--seed", "7", "--out", plain)
        );
        Assert.Equal(
            0,
            await Run("--users", "3", "--days", "3", "--until", "2026-11-20T00:00:00Z", "--seed", "7", "--out", packed)
        );
        using var unpacked = new StreamReader(new GZipStream(File.OpenRead(packed), CompressionMode.Decompress));
        var text = await File.ReadAllTextAsync(plain);
        Assert.Equal(text, await unpacked.ReadToEndAsync());
        var options = new SimulationOptions
        {
            Users = 3,
            Days = 3,
            Seed = 7,
            Until = new(2026, 11, 20, 0, 0, 0, TimeSpan.Zero),
        };
        Assert.Equal(
            new SimulatedWork(options).Events().Select(e => Encoding.UTF8.GetString(e.Bytes.Span)),
            text.TrimEnd('\n').Split('\n')
        );
    }

    [Fact]
    public async Task Counting_events_needs_no_destination() =>
        Assert.Equal(0, await Run("--users", "2", "--days", "1", "--count"));

    [Theory]
    [InlineData("unknown option --day; did you mean --days?", "--day", "3", "--count")]
    [InlineData("unknown option --usres; did you mean --users?", "--usres=3", "--count")]
    [InlineData("unexpected argument 'five'; options start with --", "five", "--count")]
    [InlineData("--until needs a value", "--until", "--count")]
    [InlineData("--to must be http or topic, not cloud", "--to", "cloud")]
    [InlineData("--users must be an integer from 1 to 100000, not 0", "--users", "0", "--count")]
    [InlineData("--users must be an integer from 1 to 100000, not 99999999999", "--users=99999999999", "--count")]
    [InlineData("--days must be an integer from 1 to 3660, not 4000", "--days", "4000", "--count")]
    [InlineData("--rate must be a number greater than 0 and at most 100000, not many", "--rate", "many", "--count")]
    [InlineData("--events must be an integer from 1 to ", "--events", "0", "--count")]
    [InlineData("--late must be a number from 0 to 1, not 2", "--late", "2", "--count")]
    [InlineData("--presence must be a number greater than 0 and at most 1, not 0", "--presence", "0", "--count")]
    [InlineData("--speed must be a number greater than 0 and at most 10000000, not 0", "--speed", "0", "--count")]
    [InlineData(
        "--until must be a time such as 2026-12-07T09:00:00Z or a date such as 2026-12-07, not soon",
        "--until",
        "soon"
    )]
    [InlineData("--until must be before the year 2201", "--until", "9999-12-31", "--count")]
    [InlineData("--days and --until must not reach back before 2001-01-01", "--until", "2001-01-05", "--count")]
    [InlineData("--url must be a URL such as http://127.0.0.1:8080/, not foo", "--url", "foo")]
    [InlineData("--url must be a URL such as http://127.0.0.1:8080/, not localhost:80", "--url", "localhost:80")]
    [InlineData("either --events or --rate, not both", "--rate", "3", "--events", "5", "--count")]
    public async Task An_invalid_option_is_reported_with_the_reason(string expected, params string[] options) =>
        Assert.Contains(
            expected,
            (await Assert.ThrowsAsync<UsageException>(() => Run(options))).Message,
            StringComparison.Ordinal
        );

    [Fact]
    public async Task An_output_file_that_cannot_be_written_is_named_in_the_error()
    {
        var path = Path.Combine(_folder, "none", "a.ndjson");
        var failure = await Assert.ThrowsAsync<FailureException>(() =>
            Run("--users", "1", "--days", "1", "--out", path)
        );
        Assert.StartsWith($"cannot write to --out {path}: ", failure.Message, StringComparison.Ordinal);
        // A directory can't be the output file either.
        await Assert.ThrowsAsync<FailureException>(() => Run("--users", "1", "--days", "1", "--out", _folder));
    }

    [Theory]
    [InlineData("INGEST_URL", "--users", "3")]
    [InlineData("KAFKA", "--to", "topic", "--kafka", "")]
    public async Task A_missing_destination_is_reported_with_the_variable_to_set(
        string expected,
        params string[] options
    ) =>
        Assert.Contains(
            expected,
            (await Assert.ThrowsAsync<FailureException>(() => Run(options))).Message,
            StringComparison.Ordinal
        );

    static Task<int> Run(params string[] options) =>
        SimulateCommand.Run(Arguments.Parse(options, SimulateCommand.Flags), CancellationToken.None);

    public void Dispose() => Directory.Delete(_folder, recursive: true);
}
