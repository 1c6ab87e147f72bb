using Pipeline.Hosting.Settings;

namespace Pipeline.Cli;

/// <summary>Hides passwords in command-line parse errors, which quote every unexpected argument.</summary>
sealed class UsageErrorWriter(TextWriter inner, string[] args) : TextWriter
{
    public override Encoding Encoding => inner.Encoding;

    public override void Write(char value) => inner.Write(value);

    public override void Write(string? value)
    {
        var text = value ?? "";
        foreach (var (_, secret) in args.Zip(args.Skip(1)).Where(pair => Passwords.IsSecretOption(pair.First)))
            text = text.Replace($"'{secret}'", $"'{Passwords.Hidden}'", StringComparison.Ordinal);
        inner.Write(Passwords.Hide(text));
    }
}
