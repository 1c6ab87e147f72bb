namespace Pipeline.Features.Imports.Spreadsheets.Cells;

/// <summary>The UTC offsets of zone names such as <c>PST</c> and <c>CET</c>.</summary>
static class ZoneAbbreviations
{
    /// <summary>
    /// For each name, the usual offset in hours and the other offsets that have the same name. The usual offset is null
    /// if no meaning is clearly the most common.
    /// </summary>
    static readonly Dictionary<string, (double? Usual, double[] Others)> Offsets = new (
        string Names,
        double? Usual,
        double[] Others
    )[]
    {
        ("HST", -10, []),
        ("AKST", -9, []),
        ("AKDT", -8, []),
        ("PST", -8, [8]),
        ("PDT MST", -7, []),
        ("MDT", -6, []),
        ("CST", null, [-6, 8, -5]),
        ("CDT", -5, [-4]),
        ("EST", -5, []),
        ("EDT", -4, []),
        ("AST", null, [-4, 3]),
        ("ADT BRT ART", -3, []),
        ("WET", 0, []),
        ("BST", null, [1, 6]),
        ("WEST CET MEZ WAT", 1, []),
        ("CEST MESZ EET CAT SAST", 2, []),
        ("EEST EAT MSK", 3, []),
        ("PKT", 5, []),
        ("IST", null, [5.5, 1, 2]),
        ("NPT", 5.75, []),
        ("ICT WIB", 7, []),
        ("HKT SGT PHT AWST", 8, []),
        ("JST KST", 9, []),
        ("ACST", 9.5, []),
        ("AEST", 10, []),
        ("ACDT", 10.5, []),
        ("AEDT", 11, []),
        ("NZST", 12, []),
        ("NZDT", 13, []),
    }
        .SelectMany(zone => zone.Names.Split(' ').Select(name => (name, (zone.Usual, zone.Others))))
        .ToDictionary();

    /// <summary>Days on which a zone has its winter and its summer offset.</summary>
    static readonly DateTimeOffset[] Seasons =
    [
        new(2026, 1, 15, 0, 0, 0, TimeSpan.Zero),
        new(2026, 7, 15, 0, 0, 0, TimeSpan.Zero),
    ];

    public static bool IsKnown(string name) => Offsets.ContainsKey(name);

    /// <param name="zone">The table's time zone, which decides between the meanings of a name.</param>
    /// <returns>Null if the name is ambiguous.</returns>
    public static TimeSpan? OffsetOf(string name, TimeZoneInfo zone)
    {
        var (usual, others) = Offsets[name];
        foreach (var hours in others)
            if (Seasons.Any(day => zone.GetUtcOffset(day).TotalHours == hours))
                return TimeSpan.FromHours(hours);
        return usual is null ? null : TimeSpan.FromHours(usual.Value);
    }
}
