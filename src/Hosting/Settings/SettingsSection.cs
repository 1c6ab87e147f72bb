using System.ComponentModel;
using System.Reflection;

namespace Pipeline.Hosting.Settings;

/// <summary>
/// Binds a configuration section to its options class. Values are checked first, because .NET's binder stops at the
/// first invalid value, silently drops invalid list items, and can't parse durations with units.
/// </summary>
sealed class SettingsSection(string path, Type optionsType)
{
    public string Path => path;

    public Type OptionsType => optionsType;

    /// <summary>Binds the valid values. Invalid settings keep their defaults, so validation can continue.</summary>
    public void Bind(IConfiguration configuration, object target) =>
        new ConfigurationBuilder()
            .AddInMemoryCollection(
                from value in GetValues(configuration)
                where value.Type is null || IsValid(value.Type, value.Text!)
                let duration = IsDuration(value.Type) ? Durations.Parse(value.Text!) : null
                select KeyValuePair.Create(value.Name, duration?.ToString() ?? value.Text)
            )
            .Build()
            .Bind(target);

    public IEnumerable<(string Name, string Message)> GetErrors(IConfiguration configuration) =>
        from value in GetValues(configuration)
        where value.Type is not null && !IsValid(value.Type, value.Text!)
        // Don't show a URL, because it may contain a password.
        let shown = value.Type == typeof(Uri) ? "The value" : $"'{Contracts.NearNames.Shown(value.Text!)}'"
        select (value.Name, $"{shown} is not valid. Expected {DescribeExpected(value.Type!)}.");

    public IEnumerable<string> GetWarnings(IConfiguration configuration) =>
        from value in GetValues(configuration)
        let warning = IsDuration(value.Type) ? Durations.GetWarning(value.Text!) : null
        where warning is not null
        select $"{path}:{value.Name}: {warning}";

    /// <summary>Returns the section's entries. The type is null for strings, subsections and unknown names.</summary>
    IEnumerable<(string Name, string? Text, Type? Type)> GetValues(IConfiguration configuration) =>
        from setting in configuration.GetSection(path).AsEnumerable(makePathsRelative: true)
        let type = setting.Value is null ? null : setting.Key.Split(':').Aggregate((Type?)optionsType, GetChildType)
        orderby setting.Key
        select (setting.Key, setting.Value, type is { IsValueType: true } || type == typeof(Uri) ? type : null);

    static Type? GetChildType(Type? parent, string name) =>
        parent switch
        {
            null or { IsValueType: true } => null,
            // A list or a dictionary.
            { IsGenericType: true } => SecretFiles.IsFileSetting(name) ? null : parent.GenericTypeArguments[^1],
            _ => parent
                .GetProperty(name, BindingFlags.Public | BindingFlags.Instance | BindingFlags.IgnoreCase)
                ?.PropertyType,
        };

    static bool IsDuration(Type? type) => type == typeof(TimeSpan) || type == typeof(TimeSpan?);

    static bool IsValid(Type type, string text)
    {
        if (text.Length == 0)
            return !type.IsValueType || Nullable.GetUnderlyingType(type) is not null;
        if (IsDuration(type))
            return Durations.Parse(text) is not null;
        try
        {
            return TypeDescriptor.GetConverter(type).ConvertFromInvariantString(text) is not Enum member
                || Enum.IsDefined(member.GetType(), member);
        }
        catch (Exception e) when (e is FormatException or ArgumentException or IndexOutOfRangeException)
        {
            return false;
        }
    }

    static string DescribeExpected(Type type) =>
        (Nullable.GetUnderlyingType(type) ?? type) switch
        {
            { IsEnum: true } enumType => $"one of {string.Join(", ", Enum.GetNames(enumType))}",
            var t when t == typeof(TimeSpan) => Durations.Expected,
            var t when t == typeof(bool) => "true or false",
            var t when t == typeof(Uri) => "a URL such as http://127.0.0.1:8086",
            var t when t == typeof(double) => "a number such as 0.5",
            var t => $"a whole number up to {t.GetField(nameof(int.MaxValue))?.GetValue(null)}, without a unit",
        };
}
