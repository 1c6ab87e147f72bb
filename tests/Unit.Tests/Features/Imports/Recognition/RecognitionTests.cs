using System.Text;
using Pipeline.Features.Imports.Files;
using Pipeline.Features.Imports.Recognition;
using Pipeline.Helpers.Fuzzing;
using Pipeline.Helpers.Imports;

namespace Pipeline.Unit.Tests.Features.Imports.Recognition;

public sealed class RecognitionTests
{
    const string Export = """[{"id":1,"annotations":[{"id":1,"result":["MASK"]}],"data":{"text":"x"}}]""",
        Flat = "annotation_id,annotator,created_at,id,lead_time\n9,3,2026-12-01T10:00:00.5Z,4,10.5\n";

    [Theory]
    [InlineData(Export, "Label Studio JSON export")]
    [InlineData("""[{"id":1,"data":{},"annotations":[]},{"id":2,"da""", "Label Studio JSON export")]
    [InlineData("""{"action":"ANNOTATION_CREATED","annotation":{},"project":{"id":1}}""", "Label Studio webhook")]
    [InlineData("""{"id":1,"result":[],"task":{"id":2},"completed_by":3}""", "Label Studio annotation")]
    [InlineData(
        """[{"id":1,"annotator":null,"annotation_id":null,"created_at":null,"lead_time":null}]""",
        "Label Studio JSON-MIN export"
    )]
    [InlineData(Flat, "Label Studio CSV export")]
    [InlineData("\uFEFFid\tannotator\tannotation_id\tcreated_at\tlead_time\r\n", "Label Studio TSV export")]
    [InlineData("user,project,timestamp,scope,hours\nada,p,2026-12-01,a:b,1", null)]
    [InlineData("""{"user":"ada","timestamp":"2026-12-01","scope":"internal"}""", null)]
    [InlineData("""{"user":"ada","data":"2026-12-01","annotations":35}""", null)]
    [InlineData("""{"user":"ada","action":"TASK_CREATED","project":"streets"}""", null)]
    [InlineData("""{"user":"ada","task":{"data":{},"annotations":[]}}""", null)]
    public async Task Exports_are_recognized_and_similar_tables_are_not(string file, string? format) =>
        Assert.Equal(format, await FormatAsync(file));

    [Fact]
    public async Task CVAT_events_are_recognized_in_each_format()
    {
        Assert.Equal("CVAT events (NDJSON)", await FormatAsync(CvatBody.Lines(CvatBody.Event("draw:object"))));
        Assert.Equal("CVAT events (JSON)", await FormatAsync(CvatBody.Array(CvatBody.Event("send:working_time"))));
        Assert.Equal("CVAT events (CSV)", await FormatAsync(CvatBody.Export(";", CvatBody.Event("save:job"))));
    }

    [Fact]
    public async Task An_export_is_recognized_after_a_large_mask() =>
        Assert.Equal(
            "Label Studio JSON export",
            await FormatAsync(Export.Replace("MASK", new string('1', 3_000_000), StringComparison.Ordinal))
        );

    [Fact]
    public Task Format_detection_never_throws_on_a_damaged_file() =>
        Fuzz.StreamAsync(
            [Encoding.UTF8.GetBytes(Export), Encoding.UTF8.GetBytes(Flat), Encoding.Unicode.GetBytes("\uFEFF" + Flat)],
            async file => await FormatAsync(file) is not null
        );

    static Task<string?> FormatAsync(string text) => FormatAsync(Encoding.UTF8.GetBytes(text));

    static async Task<string?> FormatAsync(byte[] bytes)
    {
        var (file, _) = await ImportFile.ReadAsync(new MemoryStream(bytes), 100_000_000, default);
        await using (file)
            return file is null ? null : (await RecognizedFile.FindAsync(file, default))?.Format;
    }
}
