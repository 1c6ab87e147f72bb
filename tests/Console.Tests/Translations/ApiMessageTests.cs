using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace Pipeline.Console.Tests.Translations;

[Lint]
public sealed class ApiMessageTests
{
    static readonly JsonSerializerOptions Readable = new()
    {
        WriteIndented = true,
        Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
    };

    [Fact]
    public void Each_language_translates_the_current_API_messages()
    {
        var source = Path.Combine(Repository.Root, "src");
        var templates = ApiMessages.Templates(source);

        Assert.All(Directory.GetFiles(Path.Combine(source, "Console/locales"), "*.json"), path =>
        {
            var catalog = JsonNode.Parse(File.ReadAllText(path))!;
            var entries = catalog["api"].Deserialize<Dictionary<string, string>>() ?? [];
            if (Environment.GetEnvironmentVariable("PIPELINE_WRITE_PAGES") == "1")
            {
                entries = templates.ToDictionary(text => text, text => entries.GetValueOrDefault(text, ""));
                catalog["api"] = JsonSerializer.SerializeToNode(entries);
                File.WriteAllText(path, catalog.ToJsonString(Readable) + "\n");
            }

            string[] problems =
            [
                .. templates
                    .Where(text => entries.GetValueOrDefault(text) is null or "")
                    .Select(text => $"Missing: {text}"),
                .. entries.Keys.Except(templates).Select(text => $"Unused: {text}"),
            ];
            Assert.True(
                problems.Length == 0,
                "Run PIPELINE_WRITE_PAGES=1 ./dev test ApiMessage, and translate the empty entries.\n"
                    + string.Join('\n', problems)
            );
        });
    }

    [Theory]
    [InlineData("""Warn("no_date", $"{cell} has " + "no date. Fix it.");""", "{0} has no date.", "Fix it.")]
    [InlineData("""Warn($"It is {(late ? "late" : $"at {time}")}.");""", "It is late.", "It is at {0}.")]
    [InlineData("""Warn($"{cause} See row {row}.{hint}");""", "See row {0}.")]
    [InlineData("""Invalid(name, $"must be below {max}.");""", "{0} must be below {1}.")]
    [InlineData("""log.LogWarning("It failed."); route.WithSummary("List rows"); Run("SELECT id FROM rows");""")]
    public void Each_sentence_for_users_is_one_template(string code, params string[] expected) =>
        Assert.Equal(expected, MessageTemplates.In(code));
}
