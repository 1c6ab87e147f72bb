using System.Globalization;
using System.Net;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;
using Pipeline.Helpers.Fuzzing;
using Pipeline.Pipeline.Tests.Commands;

namespace Pipeline.Pipeline.Tests.Security;

/// <summary>
/// User input reaches an operator's terminal and browser through Ingest's responses. It must always be shown as plain
/// text.
/// </summary>
[Slow]
public sealed partial class OutputEscapingTests : IAsyncLifetime
{
    /// <summary>The prefix keeps a text from looking like a timestamp, which the command would reformat.</summary>
    readonly List<string> _texts =
    [
        .. Fuzz.Texts(
                3000,
                "ann",
                "<script>alert(1)</script>",
                "\" onload='x' &lt;",
                "\u001b]0;title\u0007\u001b[2J",
                "\u202etxt.exe\r\n$(x)"
            )
            .Select(text => "x" + text),
    ];

    WebApplication _ingest = null!;

    Uri Url => new(_ingest.Urls.Single() + "/");

    public async ValueTask InitializeAsync()
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        builder.Logging.ClearProviders();
        _ingest = builder.Build();
        _ingest.MapGet("api/v1/ops/tasks", () => JsonResponse(new() { ["tasks"] = Rows("algorithm", "error_code") }));
        _ingest.MapGet("api/v1/ops/replays/{name}/diff", () => JsonResponse(
                new()
                {
                    ["replay"] = _texts[0],
                    ["compared"] = 5,
                    ["only_live"] = 0,
                    ["only_replay"] = 0,
                    ["differing"] = 1,
                    ["at_one_moment"] = true,
                    ["metrics"] = new JsonArray(),
                    ["largest"] = Rows("tenant", "user_id", "tool"),
                }
            ));
        await _ingest.StartAsync();
    }

    public ValueTask DisposeAsync() => _ingest.DisposeAsync();

    static IResult JsonResponse(JsonObject json) => Results.Text(json.ToJsonString(), "application/json");

    JsonArray Rows(params string[] fields) =>
        new([.. _texts.Select(t => new JsonObject(fields.Select(f => KeyValuePair.Create(f, (JsonNode?)t))))]);

    [Fact]
    public async Task The_HTML_report_escapes_all_user_text_and_preserves_its_content()
    {
        var file = Path.GetTempFileName();
        Assert.Equal(0, (await CommandLineTests.RunAsync(Url, "replay", "diff", "x", "--html", file)).Code);
        var page = await File.ReadAllTextAsync(file);
        File.Delete(file);
        var body = page[page.IndexOf("<h1>", StringComparison.Ordinal)..];
        Assert.Empty(Tag().Matches(body).Select(t => t.Value).Distinct().Except(KnownTags));
        Assert.DoesNotContain('>', Tag().Replace(body, ""));
        var cells = body.Split("<td>")
            .Skip(1)
            .Select(c => WebUtility.HtmlDecode(c[..c.IndexOf('<', StringComparison.Ordinal)]));
        // Of the nine columns, tenant, user and tool hold the text.
        Assert.All([1, 2, 6], column => Assert.Equal(_texts, cells.Chunk(9).Select(row => row[column])));
    }

    static readonly string[] KnownTags =
    [
        "<h1>",
        "</h1>",
        "<p>",
        "</p>",
        "<table>",
        "</table>",
        "<tr>",
        "</tr>",
        "<th>",
        "</th>",
        "<td>",
        "</td>",
        "</html>",
    ];

    [GeneratedRegex("<[^>]*>?")]
    private static partial Regex Tag();

    [Fact]
    public async Task Terminal_output_has_one_line_per_row_and_no_control_characters()
    {
        var (code, output) = await CommandLineTests.RunAsync(Url, "tasks");
        var lines = output.TrimEnd('\n').Split('\n');
        Assert.Equal((0, _texts.Count + 1), (code, lines.Length));
        Assert.All(lines, line => Assert.Equal(6, line.Split('\t').Length));
        Assert.DoesNotContain(output, c =>
            c is not ('\n' or '\t') && (char.IsControl(c) || char.GetUnicodeCategory(c) == UnicodeCategory.Format)
        );
    }
}
