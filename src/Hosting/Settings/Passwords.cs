using System.Text.RegularExpressions;

namespace Pipeline.Hosting.Settings;

/// <summary>
/// Masks passwords in an error message that quotes user input. The input is often malformed, so this class matches
/// patterns instead of parsing it, and masks too much rather than too little.
/// </summary>
static partial class Passwords
{
    public const string Hidden = "***";

    const string SecretName = "(password|pwd|token|secret|[:_-]key|PseudonymKey)";

    /// <remarks>Both patterns run on the original text, because their matches can overlap.</remarks>
    public static string Hide(string text)
    {
        var (masked, end) = (new StringBuilder(), 0);
        foreach (var match in InAddress().Matches(text).Concat(AfterName().Matches(text)).OrderBy(m => m.Index))
        {
            if (match.Index > end)
                masked.Append(text[end..match.Index]).Append(Hidden);
            end = Math.Max(end, match.Index + match.Length);
        }
        return masked.Append(text[end..]).ToString();
    }

    /// <summary>Returns whether the argument is an option that takes a secret, such as <c>--password</c>.</summary>
    public static bool IsSecretOption(string argument) => SecretOption().IsMatch(argument);

    /// <summary>
    /// Matches the password in a URL, with or without a scheme. The scheme may have a single slash if the URL was
    /// normalized as a file path. The literal example "user:password@" doesn't match.
    /// </summary>
    [GeneratedRegex(@"(?<=:/+[^:/\s]*:)(?!password@).+(?=@)|(?<=(^|[\s'=/])\w[\w.-]*:)(?!/|password@)\S+(?=@)")]
    private static partial Regex InAddress();

    /// <summary>
    /// Matches the value in <c>password=value</c> and similar pairs. A password may contain any character, so the match
    /// extends to the end of the line, except for a closing quote.
    /// </summary>
    [GeneratedRegex($@"(?<={SecretName} ?=).+?(?=('\.?)?$)", RegexOptions.IgnoreCase | RegexOptions.Multiline)]
    private static partial Regex AfterName();

    [GeneratedRegex($"^-[^=]*{SecretName}$", RegexOptions.IgnoreCase)]
    private static partial Regex SecretOption();
}
