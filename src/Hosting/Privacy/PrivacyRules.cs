using System.Security.Cryptography;

namespace Pipeline.Hosting.Privacy;

/// <summary>The pseudonyms and removal rules that a process applies to events.</summary>
sealed class PrivacyRules(Pseudonyms pseudonyms, PrivacyOptions options)
{
    readonly RedactionRules _rules = new(
        new FieldRedactor(options.RemoveFields),
        new PatternRedactor(options.RemovePatterns)
    );

    public Pseudonyms Pseudonyms => pseudonyms;

    public bool IsEnabled => pseudonyms.IsEnabled || _rules.HasRules;

    /// <summary>Equal in processes that redact alike. It doesn't reveal the key.</summary>
    public string Digest { get; } =
        Convert.ToHexStringLower(
            SHA256.HashData(
                JsonSerializer.SerializeToUtf8Bytes<string[][]>([
                    [pseudonyms.Pseudonymize("", "digest")],
                    [.. options.RemoveFields.Order(StringComparer.Ordinal)],
                    [.. options.RemovePatterns],
                ])
            )
        );

    /// <param name="keepsPseudonyms">True only for events whose user ids were read from storage.</param>
    public JsonRedactor CreateRedactor(string tenant, bool keepsPseudonyms = false) =>
        new(pseudonyms, tenant, PersonFields.InEvents, _rules) { KeepsPseudonyms = keepsPseudonyms };

    /// <summary>For an event that was stored before pseudonyms were turned on, and must keep its user's id.</summary>
    public JsonRedactor CreateRedactorWithoutPseudonyms(string tenant) =>
        new(new Pseudonyms(new PrivacyOptions()), tenant, PersonFields.InEvents, _rules);
}
