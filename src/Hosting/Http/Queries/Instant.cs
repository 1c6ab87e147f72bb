namespace Pipeline.Hosting.Http.Queries;

/// <summary>A query parameter that is an RFC 3339 time.</summary>
readonly record struct Instant(DateTime Utc) : IQueryValue
{
    public static bool TryParse(string? text, out Instant instant)
    {
        var isValid = QueryTime.TryRead(text ?? "", out var us);
        instant = isValid ? new Instant(UnixTime.FromUs(us)) : default;
        return isValid;
    }

    public static Problem? Check(string name, string text) => TryParse(text, out _) ? null : QueryTime.Invalid(name);
}
