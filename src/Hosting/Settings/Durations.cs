using System.Text.RegularExpressions;

namespace Pipeline.Hosting.Settings;

/// <summary>Parses and formats durations in settings, such as <c>48h</c>, <c>1h30m</c> or <c>01:30:00</c>.</summary>
static partial class Durations
{
    public const string Expected = "a duration such as 500ms, 30s, 5m, 48h, 90d or 01:30:00";

    static readonly (string Name, long Ticks)[] Units =
    [
        ("d", TimeSpan.TicksPerDay),
        ("h", TimeSpan.TicksPerHour),
        ("m", TimeSpan.TicksPerMinute),
        ("s", TimeSpan.TicksPerSecond),
        ("ms", TimeSpan.TicksPerMillisecond),
    ];

    /// <returns>Null if the text is not a duration.</returns>
    public static TimeSpan? Parse(string text)
    {
        if (WithUnits().Match(text) is not { Success: true } match)
            return TimeSpan.TryParse(text, CultureInfo.InvariantCulture, out var parsed) ? parsed : null;
        var ticks = match
            .Groups["number"]
            .Captures.Zip(match.Groups["unit"].Captures)
            .Sum(part =>
                decimal.Parse(part.First.Value, CultureInfo.InvariantCulture)
                * Units.Single(u => u.Name == part.Second.Value).Ticks
            );
        return ticks <= long.MaxValue ? new TimeSpan((long)ticks) : null;
    }

    /// <summary>Formats a duration in the largest unit that gives a whole number.</summary>
    public static string Format(TimeSpan duration) =>
        duration == TimeSpan.Zero ? "0s"
        : Array.Find(Units, u => duration.Ticks % u.Ticks == 0) is { Name: not null } unit
            ? $"{duration.Ticks / unit.Ticks}{unit.Name}"
        : $"{duration}";

    /// <summary>Warns about values like <c>30</c> and <c>48:00:00</c>, which .NET reads as 30 and 48 days.</summary>
    /// <returns>Null if the text is unambiguous.</returns>
    public static string? GetWarning(string text) =>
        WithoutDayPart().Match(text) is { Success: true } match && Parse(text) is { Days: > 0 and var days } duration
            ? $"{text.Trim()} is read as {days} days. Write {Format(duration)} to keep that, or "
                + (match.Groups["time"].Success ? $"{days}h for hours." : $"{days}s for seconds.")
            : null;

    // Units are lowercase only: 1M could be meant as a month.
    [GeneratedRegex(@"^\s*(?:(?<number>[0-9]{1,12}(?:\.[0-9]{1,7})?) ?(?<unit>ms|s|m|h|d)\s*)+$")]
    private static partial Regex WithUnits();

    [GeneratedRegex(@"^\s*[0-9]+(?<time>:[0-9]+:[0-9.]+)?\s*$")]
    private static partial Regex WithoutDayPart();
}
