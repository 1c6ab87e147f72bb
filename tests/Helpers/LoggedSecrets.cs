using System.Text.RegularExpressions;

namespace Pipeline.Helpers;

/// <summary>
/// Finds what a host must never print: the secrets in its settings, and anything that looks like a secret. The output
/// of every <see cref="HostProcess"/> is scanned after it exits, so all logs of a test run are covered.
/// </summary>
public static partial class LoggedSecrets
{
    /// <summary>Shorter secrets, such as "u", also occur in ordinary log text.</summary>
    const int LengthMin = 8;

    /// <summary>The secrets among a process's settings.</summary>
    public static string[] Of(IEnumerable<KeyValuePair<string, string>> settings) =>
        [.. settings.SelectMany(Of).Where(s => s.Length >= LengthMin).Distinct()];

    /// <returns>The lines that contain a secret.</returns>
    public static IEnumerable<string> FindIn(string output, string[] secrets) =>
        output
            .Split('\n')
            .Where(line =>
                Array.Exists(secrets, s => line.Contains(s, StringComparison.Ordinal))
                || LooksLikeSecret().IsMatch(line)
            );

    /// <summary>
    /// Returns the secrets in one setting. A password in a URI is returned both escaped and unescaped.
    /// </summary>
    static IEnumerable<string> Of(KeyValuePair<string, string> setting)
    {
        if (setting.Key.EndsWith("_FILE", StringComparison.Ordinal) && File.Exists(setting.Value))
            setting = new(setting.Key[..^"_FILE".Length], File.ReadAllText(setting.Value).Trim());
        if (SecretName().IsMatch(setting.Key))
            // Some are user:password.
            yield return setting.Value[(setting.Value.IndexOf(':', StringComparison.Ordinal) + 1)..];
        var password = AddressPassword().Match(setting.Value).Groups[1].Value;
        yield return password;
        yield return Uri.UnescapeDataString(password);
        yield return KeywordPassword().Match(setting.Value).Groups[1].Value;
    }

    [GeneratedRegex("password|token|secret$|api_?key$", RegexOptions.IgnoreCase)]
    private static partial Regex SecretName();

    [GeneratedRegex("://[^/:@]*:([^/@]+)@")]
    private static partial Regex AddressPassword();

    [GeneratedRegex("password=([^;]+)", RegexOptions.IgnoreCase)]
    private static partial Regex KeywordPassword();

    /// <summary>
    /// Matches an API key with its secret part, an Authorization header with its value, or a password in a URI other
    /// than the example that error messages show.
    /// </summary>
    [GeneratedRegex(
        "plk_[0-9a-f]{12}_[0-9A-Za-z_-]{43}"
            + """|Authorization["']?: *["'\[]*(Basic|Bearer|Token) +[^ "\[]{4}"""
            + """|://(?!user:password@)[^/\s:@"',]*:[^/\s@"',]+@""",
        RegexOptions.IgnoreCase
    )]
    private static partial Regex LooksLikeSecret();
}
