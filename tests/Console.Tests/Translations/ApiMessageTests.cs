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

    static string Source => Path.Combine(Repository.Root, "src");

    [Fact]
    public void Each_language_translates_the_API_messages_about_imports_and_pay() =>
        AssertTranslated("api", _ => ApiMessages.Templates(Source));

    [Fact]
    public void Each_language_has_a_title_for_every_error_code() =>
        AssertTranslated("codes", known =>
            [
                .. ErrorCodes.In(Source).Select(code => $"error:{code}"),
                .. known.Where(key => !key.StartsWith("error:", StringComparison.Ordinal)),
            ]
        );

    [Theory]
    [InlineData("""Warn("no_date", $"{cell} has " + "no date. Fix it.");""", "{0} has no date.", "Fix it.")]
    [InlineData("""Warn($"It is {(late ? "late" : $"at {time}")}.");""", "It is late.", "It is at {0}.")]
    [InlineData("""Warn($"{cause} See row {row}.{hint}");""", "See row {0}.")]
    [InlineData("""Invalid(name, $"must be below {max}.");""", "{0} must be below {1}.")]
    [InlineData("""log.LogWarning("It failed."); route.WithSummary("List rows"); Run("SELECT id FROM rows");""")]
    public void Each_sentence_for_users_is_one_template(string code, params string[] expected) =>
        Assert.Equal(expected, MessageTemplates.In(code));

    /// <param name="expect">Returns the keys that the section must have, given those that it has.</param>
    static void AssertTranslated(string section, Func<IEnumerable<string>, List<string>> expect) =>
        Assert.All(Directory.GetFiles(Path.Combine(Source, "Console/locales"), "*.json"), path =>
        {
            var catalog = JsonNode.Parse(File.ReadAllText(path))!;
            var entries = catalog[section].Deserialize<Dictionary<string, string>>() ?? [];
            var keys = expect(entries.Keys);
            if (Environment.GetEnvironmentVariable("PIPELINE_WRITE_PAGES") == "1")
            {
                entries = keys.ToDictionary(key => key, key => entries.GetValueOrDefault(key, ""));
                catalog[section] = JsonSerializer.SerializeToNode(entries);
                File.WriteAllText(path, catalog.ToJsonString(Readable) + "\n");
            }

            string[] problems =
            [
                .. keys.Where(key => entries.GetValueOrDefault(key) is null or "").Select(key => $"Missing: {key}"),
                .. entries.Keys.Except(keys).Select(key => $"Unused: {key}"),
            ];
            Assert.True(
                problems.Length == 0,
                "Run PIPELINE_WRITE_PAGES=1 ./dev test ApiMessage, and translate the empty entries.\n"
                    + string.Join('\n', problems)
            );
        });
}
