using System.Text;
using System.Text.RegularExpressions;

namespace Pipeline.Hosting;

/// <summary>
/// Hides passwords in an error that quotes its input. The input is often malformed, so this works on text, and hides
/// too much rather than too little.
/// </summary>
static partial class Passwords
{
    public const string Hidden = "***";

    const string SecretName = "(password|pwd|token|secret|[:_-]key|PseudonymKey)";

    /// <summary>Both patterns see the original text, because a match of one may contain the start of the other.</summary>
    public static string Hide(string text)
    {
        var (shown, end) = (new StringBuilder(), 0);
        foreach (var match in InAddress().Matches(text).Concat(AfterName().Matches(text)).OrderBy(m => m.Index))
        {
            if (match.Index > end)
                shown.Append(text[end..match.Index]).Append(Hidden);
            end = Math.Max(end, match.Index + match.Length);
        }
        return shown.Append(text[end..]).ToString();
    }

    /// <summary>Whether the argument after this one is a secret, as after <c>--password</c>.</summary>
    public static bool IsSecretOption(string argument) => SecretOption().IsMatch(argument);

    /// <summary>
    /// With a scheme, whose slashes a file path reduces to one, or without. Examples in messages keep "user:password@".
    /// </summary>
    [GeneratedRegex(@"(?<=:/+[^:/\s]*:)(?!password@).+(?=@)|(?<=(^|[\s'=/])\w[\w.-]*:)(?!/|password@)\S+(?=@)")]
    private static partial Regex InAddress();

    /// <summary>A password may contain any character, so only the quote at the end of the line is kept.</summary>
    [GeneratedRegex($@"(?<={SecretName} ?=).+?(?=('\.?)?$)", RegexOptions.IgnoreCase | RegexOptions.Multiline)]
    private static partial Regex AfterName();

    [GeneratedRegex($"^-[^=]*{SecretName}$", RegexOptions.IgnoreCase)]
    private static partial Regex SecretOption();
}
