using System.ComponentModel.DataAnnotations;

namespace Pipeline.Hosting.Http.Queries;

/// <summary>A type of query parameter that has its own syntax, such as a time or a cursor.</summary>
interface IQueryValue
{
    /// <returns>Null if the text is valid.</returns>
    static abstract Problem? Check(string name, string text);
}

/// <summary>
/// Validates one query parameter by its type and attributes. It supports <c>int?</c>, <c>long?</c> and <c>double?</c>
/// with <c>[Range]</c>; <c>bool?</c>; <c>string</c> with <c>[AllowedValues]</c> or <c>[MaxLength]</c>; and
/// <see cref="IQueryValue"/> types, whose own check runs after <c>[MaxLength]</c>.
/// </summary>
sealed class QueryRule(string name, Type type, Attribute[] attributes)
{
    static readonly Type[] SimpleTypes = [typeof(string), typeof(int?), typeof(long?), typeof(double?), typeof(bool?)];

    readonly Func<string, string, Problem?>? _customCheck = FindCustomCheck(type);

    public string Name => name;

    public static bool Supports(Type type) => SimpleTypes.Contains(type) || FindCustomCheck(type) is not null;

    public Problem? Check(string text) =>
        Validate(text) is { } expected
            ? Problem.InvalidParameter(name, $"must be {expected}.")
            : _customCheck?.Invoke(name, text);

    static Func<string, string, Problem?>? FindCustomCheck(Type type) =>
        (Nullable.GetUnderlyingType(type) ?? type) is var valueType && valueType.IsAssignableTo(typeof(IQueryValue))
            ? valueType.GetMethod(nameof(IQueryValue.Check))!.CreateDelegate<Func<string, string, Problem?>>()
            : null;

    /// <returns>Null if the text is valid, otherwise a description of valid values.</returns>
    string? Validate(string text) =>
        Type.GetTypeCode(Nullable.GetUnderlyingType(type) ?? type) switch
        {
            TypeCode.Int32 => ValidateNumber(text, NumberStyles.None, "a whole number", int.MaxValue),
            TypeCode.Int64 => ValidateNumber(text, NumberStyles.None, "a whole number", long.MaxValue),
            TypeCode.Double => ValidateNumber(text, NumberStyles.Float, "a number", long.MaxValue),
            TypeCode.Boolean => bool.TryParse(text, out _) ? null : "true or false",
            _ => ValidateText(text),
        };

    string? ValidateNumber(string text, NumberStyles style, string kind, long defaultMax)
    {
        var range = attributes.OfType<RangeAttribute>().FirstOrDefault();
        var min = Convert.ToDecimal(range?.Minimum ?? 0, CultureInfo.InvariantCulture);
        var max = Convert.ToDecimal(range?.Maximum ?? defaultMax, CultureInfo.InvariantCulture);
        return
            decimal.TryParse(text, style, CultureInfo.InvariantCulture, out var value) && value >= min && value <= max
            ? null
            : string.Create(CultureInfo.InvariantCulture, $"{kind} from {min} to {max}");
    }

    string? ValidateText(string text)
    {
        if (attributes.OfType<AllowedValuesAttribute>().FirstOrDefault() is { } allowed && !allowed.IsValid(text))
            return $"one of {string.Join(", ", allowed.Values)}";
        if (
            attributes.OfType<MaxLengthAttribute>().FirstOrDefault() is { Length: var max }
            && (text.Length == 0 || text.EnumerateRunes().Count() > max || text.Any(char.IsControl))
        )
            return $"1 to {max} characters long, without control characters";
        return null;
    }
}
