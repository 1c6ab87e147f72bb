using System.Diagnostics;
using System.Globalization;
using System.Text.Json;
using System.Text.RegularExpressions;

namespace Pipeline.Benchmarks.EventQueries;

/// <summary>DuckDB's command line, with a set's events in a typed table that is sorted by name and time.</summary>
sealed partial class DuckDb(string program) : IDisposable
{
    readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("pipeline-duckdb-");

    /// <returns>Null unless <c>PIPELINE_DUCKDB</c> names the program.</returns>
    public static async Task<DuckDb?> LoadAsync(EventSet set, IEnumerable<string> lines)
    {
        if (Environment.GetEnvironmentVariable("PIPELINE_DUCKDB") is not { } program)
            return null;
        var duck = new DuckDb(program);
        var file = Path.Combine(duck._folder.FullName, "events.json");
        await File.WriteAllLinesAsync(file, lines.Select(line => line[(line.IndexOf('|') + 1)..]));
        await duck.RunAsync(
            $$"""
            CREATE TABLE events AS
            SELECT coalesce(data ->> 'name', event_type) AS name, timestamp::timestamp AS occurred_at, user_id, {{set.Columns}}
            FROM read_json('events.json', columns = {event_type: text, timestamp: text, user_id: text, data: json})
            ORDER BY 1, 2;
            """
        );
        File.Delete(file);
        return duck;
    }

    /// <returns>The rows, and the milliseconds of each round after two that warm up, as DuckDB measures them.</returns>
    public async Task<(JsonElement Rows, double[] Times)> QueryAsync(string sql, int rounds)
    {
        var output = await RunAsync(
            $".timer on\n{string.Concat(Enumerable.Repeat($".once rows.json\n{sql};\n", rounds + 2))}"
        );
        return (
            JsonElement.Parse(await File.ReadAllBytesAsync(Path.Combine(_folder.FullName, "rows.json"))),
            [
                .. Seconds()
                    .Matches(output)
                    .Skip(2)
                    .Select(match => 1000 * double.Parse(match.Value, CultureInfo.InvariantCulture)),
            ]
        );
    }

    /// <exception cref="InvalidOperationException">A number of the API's rows differs by more than 1e-9.</exception>
    public static void AssertEqual(JsonElement expected, JsonElement rows)
    {
        if (expected.GetArrayLength() != rows.GetArrayLength())
            throw new InvalidOperationException(
                $"DuckDB has {expected.GetArrayLength()} rows, and Pipeline {rows.GetArrayLength()}."
            );
        foreach (var (theirs, ours) in expected.EnumerateArray().Zip(rows.EnumerateArray()))
        foreach (var column in theirs.EnumerateObject())
        foreach (
            var (name, value) in column.Name == "percentiles"
                ? ((string[])["p50", "p95", "p99"]).Zip(column.Value.EnumerateArray())
                : [(column.Name, column.Value)]
        )
            if (Math.Abs(ours.GetProperty(name).GetDouble() - value.GetDouble()) > 1e-9 * Math.Abs(value.GetDouble()))
                throw new InvalidOperationException($"DuckDB has {theirs}, and Pipeline {ours}.");
    }

    async Task<string> RunAsync(string script)
    {
        using var process = Process.Start(
            new ProcessStartInfo(program, ["-json", "-bail", "events.db"])
            {
                WorkingDirectory = _folder.FullName,
                RedirectStandardInput = true,
                RedirectStandardOutput = true,
            }
        )!;
        await process.StandardInput.WriteLineAsync(script);
        process.StandardInput.Close();
        var output = await process.StandardOutput.ReadToEndAsync();
        await process.WaitForExitAsync();
        return process.ExitCode == 0 ? output : throw new InvalidOperationException($"DuckDB failed: {output}");
    }

    public void Dispose() => _folder.Delete(recursive: true);

    [GeneratedRegex(@"(?<=Run Time \(s\): real )[0-9.]+")]
    private static partial Regex Seconds();
}
