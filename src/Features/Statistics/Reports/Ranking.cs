namespace Pipeline.Features.Statistics.Reports;

/// <param name="Rank">Starts at 1. Ties share a rank, and the next ranks are skipped. Null without a value.</param>
sealed record Ranked(int? Rank, string UserId, double? Value)
{
    public string? UserName { get; init; }
}

/// <summary>
/// Keeps the top members out of any number. A rank depends only on the members above it, so no others are needed.
/// </summary>
/// <param name="limit">The number of members to keep.</param>
sealed class Ranking(int limit, bool descending)
{
    readonly SortedSet<(double? Value, int Arrival, string User)> _best = new(
        Comparer<(double? Value, int Arrival, string User)>.Create((a, b) => Compare(a, b, descending))
    );

    public int Members { get; private set; }

    public int MembersWithValue { get; private set; }

    /// <summary>
    /// Members with equal values keep the order in which they are added, which is the byte order of their ids.
    /// </summary>
    public void Add(string user, double? value)
    {
        MembersWithValue += value is null ? 0 : 1;
        _best.Add((value, Members++, user));
        if (_best.Count > limit)
            _best.Remove(_best.Max);
    }

    /// <summary>Ties share a rank: 1, 2, 2, 4.</summary>
    public IReadOnlyList<Ranked> Best
    {
        get
        {
            var ranked = new List<Ranked>();
            foreach (var (value, _, user) in _best)
            {
                var ties = ranked.Count > 0 && ranked[^1].Value == value;
                ranked.Add(
                    new Ranked(
                        value is null ? null
                            : ties ? ranked[^1].Rank
                            : ranked.Count + 1,
                        user,
                        value
                    )
                );
            }
            return ranked;
        }
    }

    static int Compare(
        (double? Value, int Arrival, string User) a,
        (double? Value, int Arrival, string User) b,
        bool descending
    )
    {
        if (a.Value is null || b.Value is null)
            return a.Value is null && b.Value is null ? a.Arrival.CompareTo(b.Arrival)
                : a.Value is null ? 1
                : -1;
        var values = descending ? b.Value.Value.CompareTo(a.Value.Value) : a.Value.Value.CompareTo(b.Value.Value);
        return values != 0 ? values : a.Arrival.CompareTo(b.Arrival);
    }
}
