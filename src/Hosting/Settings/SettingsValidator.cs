using System.ComponentModel.DataAnnotations;
using System.Reflection;
using Microsoft.Extensions.Options;
using Pipeline.Hosting.Telemetry;

namespace Pipeline.Hosting.Settings;

/// <summary>
/// Reports every error of a section under the setting's full name. .NET's own validation names the options class
/// instead, and skips <see cref="IValidatableObject.Validate"/> if a property is invalid.
/// </summary>
sealed class SettingsValidator<T>(SettingsSection section, IConfiguration configuration) : IValidateOptions<T>
    where T : class
{
    public ValidateOptionsResult Validate(string? name, T options)
    {
        var errors = section.GetErrors(configuration).ToList();
        AddNewErrors(errors, GetAttributeErrors(options));
        if (options is IValidatableObject rules)
            AddNewErrors(
                errors,
                rules
                    .Validate(new ValidationContext(options))
                    .Select(e => (string.Join(',', e.MemberNames), e.ErrorMessage ?? ""))
            );
        return errors.Count == 0
            ? ValidateOptionsResult.Success
            : ValidateOptionsResult.Fail(errors.Select(e => $"{section.Path}:{e.Name}: {e.Message}"));
    }

    /// <summary>Adds errors only for settings that have none yet, to avoid cascading errors.</summary>
    static void AddNewErrors(List<(string Name, string)> errors, IEnumerable<(string Name, string)> candidates) =>
        errors.AddRange([
            .. candidates.Where(m => !errors.Exists(e => e.Name.Equals(m.Name, StringComparison.OrdinalIgnoreCase))),
        ]);

    static IEnumerable<(string, string)> GetAttributeErrors(T options) =>
        from property in typeof(T).GetProperties()
        from rule in property.GetCustomAttributes<ValidationAttribute>()
        let value = property.GetValue(options)
        where !IsValid(rule, value)
        select (
            property.Name,
            rule switch
            {
                RequiredAttribute => "This setting is required.",
                RangeAttribute { Maximum: double and >= long.MaxValue } range =>
                    $"{Format(value)} is out of range. Expected at least {Format(range.Minimum)}.",
                RangeAttribute range =>
                    $"{Format(value)} is out of range. Expected {Format(range.Minimum)} to {Format(range.Maximum)}.",
                _ => rule.FormatErrorMessage(property.Name),
            }
        );

    static bool IsValid(ValidationAttribute rule, object? value)
    {
        try
        {
            return rule.IsValid(value);
        }
        catch (OverflowException)
        {
            // A RangeAttribute with int limits throws for a long value that doesn't fit in an int.
            return false;
        }
    }

    static string Format(object? value) =>
        value switch
        {
            TimeSpan duration => Durations.Format(duration),
            double number => $"{number:0.###}",
            _ => $"{value}",
        };
}
