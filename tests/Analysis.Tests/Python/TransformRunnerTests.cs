using System.Text;
using Pipeline.Analysis.Python;
using Pipeline.Analysis.Transforms;

namespace Pipeline.Analysis.Tests.Python;

[Collection(PythonFolder.Collection)]
public sealed class TransformRunnerTests
{
    const string Misbehaving = """
        import ctypes, datetime, sys, time
        shared = {}

        def transform(record):
            what = record["do"]
            if what == "hang":
                time.sleep(600)
            if what == "crash":
                ctypes.string_at(0)
            if what == "exit":
                sys.exit(record)
            if what == "slow":
                time.sleep(0.4)
            shared["do"] = what
            return {"none": None, "list": [{"a": 1}, None], "text": "x", "nan": {"a": float("nan")},
                    "time": {"a": datetime.datetime(2026, 3, 2, tzinfo=datetime.timezone.utc), "b": "é\n"}}.get(what, shared)
        """;

    static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    static string Do(string what) => $$"""{"do":"{{what}}"}""";

    static string Same(string what) => $$"""{"event_id":null,"do":"{{what}}"}""";

    static async Task<TransformRunner> StartAsync(PythonFolder folder, PythonUse use = PythonUse.On)
    {
        folder.Write("t.py", Misbehaving);
        PythonOptions options = null!;
        return new(await folder.StartOrSkipAsync(o => (options, o.Python) = (o, use)), options, TimeProvider.System);
    }

    static async Task AssertResultsAsync(TransformRunner runner, params (string Record, string Result)[] cases)
    {
        List<TransformInput> inputs =
        [
            .. cases.Select(c => new TransformInput(Encoding.UTF8.GetBytes(c.Record), default)),
        ];
        List<TransformResult> results = [];
        while (results.Count < inputs.Count)
            results.AddRange((await runner.RunAsync(runner.Find("t"), inputs[results.Count..], Cancellation)).Results);
        Assert.Equal(
            cases.Select(c => c.Result),
            results.Select(r => r.Error?.Summary ?? Encoding.UTF8.GetString(r.Line.Span))
        );
    }

    [Fact]
    public async Task Each_record_gets_its_own_result_or_error_and_a_changed_file_is_never_mixed_in()
    {
        await using var folder = new PythonFolder(misbehaving: false);
        var runner = await StartAsync(folder);

        await AssertResultsAsync(
            runner,
            ("[1]", "InvalidRecord"),
            ($"\uFEFF {Do("a")}\r\n", Same("a")),
            (Do("none"), ""),
            ("", "InvalidRecord"),
            (Do("list"), "[{\"event_id\":null,\"a\":1}\t"),
            (Do("crash"), "Crash"),
            (Do("a") + Do("b"), "InvalidRecord"),
            ("{\"do\":NaN}", "InvalidRecord"),
            ("{\"do\":\"\0\"}", "InvalidRecord"),
            ("{\"do\":" + new string('[', 100_000), "InvalidRecord"),
            ("{}", "KeyError at line 5"),
            (Do("exit"), "Exit at line 11"),
            (Do("text"), "TypeError"),
            (Do("nan"), "ValueError"),
            (Do("time"), """{"event_id":null,"a":"2026-03-02T00:00:00+00:00","b":"é\n"}"""),
            (Do("b"), Same("b")),
            (Do("none"), "")
        );

        var first = runner.Find("t");
        folder.Write("t.py", "def transform(record, meta):\n    return meta");
        var second = await runner.ReloadAsync("t", Cancellation);
        var meta = TransformInput.EncodeMeta([0x6B, 0xFF], [new("h", null)], DateTime.UnixEpoch);
        var result = Assert.Single(
            (await runner.RunAsync(second, [new("{}"u8.ToArray(), meta)], Cancellation)).Results
        );
        Assert.Equal(
            "{\"event_id\":null,\"key\":\"k\uFFFD\",\"headers\":{\"h\":null},\"time\":\"1970-01-01T00:00:00.000Z\"}",
            Encoding.UTF8.GetString(result.Line.Span)
        );
        await Assert.ThrowsAsync<TransformUnavailableException>(() =>
            runner.RunAsync(first, [new("{}"u8.ToArray(), default)], Cancellation)
        );
    }

    [Theory]
    [Release]
    [InlineData("On")]
    [InlineData("Embedded")]
    public async Task A_hang_is_traced_to_its_record_and_slow_records_are_not_blamed(string use)
    {
        await using var folder = new PythonFolder(misbehaving: false);
        var runner = await StartAsync(folder, Enum.Parse<PythonUse>(use));

        await AssertResultsAsync(
            runner,
            [
                (Do("a"), Same("a")),
                (Do("hang"), "Timeout at line 7"),
                .. Enumerable.Repeat((Do("slow"), Same("slow")), 14),
            ]
        );
    }
}
