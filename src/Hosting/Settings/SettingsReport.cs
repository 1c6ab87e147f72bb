namespace Pipeline.Hosting.Settings;

/// <summary>The result of checking the settings of one or both hosts.</summary>
sealed record SettingsReport(IReadOnlyList<string> Warnings, IReadOnlyList<string> Errors)
{
    /// <summary>Merges two reports without duplicates, because both hosts read some of the same sections.</summary>
    public SettingsReport Union(SettingsReport other) =>
        new([.. Warnings.Union(other.Warnings)], [.. Errors.Union(other.Errors)]);

    /// <returns>The exit code, or null if the program should continue.</returns>
    public int? Print(bool validateOnly)
    {
        foreach (var warning in Warnings)
            Console.Error.WriteLine($"configuration: warning: {Passwords.Hide(warning)}");
        foreach (var error in Errors)
            Console.Error.WriteLine($"configuration: {Passwords.Hide(error)}");
        if (validateOnly)
            Console.WriteLine(
                Errors.Count switch
                {
                    0 => "configuration: valid",
                    1 => "configuration: 1 error",
                    var count => $"configuration: {count} errors",
                }
            );
        return Errors.Count > 0 ? 1
            : validateOnly ? 0
            : null;
    }
}
