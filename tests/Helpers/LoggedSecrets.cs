using System.Text.RegularExpressions;

namespace Pipeline.Helpers;

/// <summary>
/// What no host may print: the secrets that it was given, and whatever looks like one. Every <see cref="HostProcess"/> is
/// looked through when it has ended, so that no log of a run is left out.
/// </summary>
public static partial class LoggedSecrets
{
    /// <summary>Shorter ones, such as "u", are also words of a log.</summary>
    const int LengthMin = 8;

    /// <summary>The secrets among a process's settings.</summary>
    public static string[] Of(IEnumerable<KeyValuePair<string, string>> settings) =>
        [.. settings.SelectMany(Of).Where(s => s.Length >= LengthMin).Distinct()];

    /// <returns>Lines that tell one.</returns>
    public static IEnumerable<string> In(string output, string[] secrets) =>
        output
            .Split('\n')
            .Where(line =>
                Array.Exists(secrets, s => line.Contains(s, StringComparison.Ordinal)) || Alike().IsMatch(line)
            );

    /// <summary>As it is written, and as it is meant.</summary>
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
    /// A key with its secret part, a header of authorisation with its value, a password in an address other than the one
    /// that messages show as an example.
    /// </summary>
    [GeneratedRegex(
        "plk_[0-9a-f]{12}_[0-9A-Za-z_-]{43}"
            + """|Authorization["']?: *["'\[]*(Basic|Bearer|Token) +[^ "\[]{4}"""
            + """|://(?!user:password@)[^/\s:@"',]*:[^/\s@"',]+@""",
        RegexOptions.IgnoreCase
    )]
    private static partial Regex Alike();
}
