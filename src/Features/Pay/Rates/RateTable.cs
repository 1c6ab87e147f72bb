namespace Pipeline.Features.Pay.Rates;

/// <param name="UserId">Empty for everyone.</param>
/// <param name="ProjectId">Empty for all projects.</param>
/// <param name="Amount">Null ends the rate of this level.</param>
sealed record Rate(string UserId, string ProjectId, DateOnly StartDate, string Unit, decimal? Amount);

/// <summary>A tenant's rates, and which of them applies.</summary>
sealed class RateTable(IReadOnlyList<Rate> rates)
{
    public const int RatesMax = 20_000;

    readonly ILookup<(string, string), Rate> _latestFirst = rates
        .OrderByDescending(rate => rate.StartDate)
        .ToLookup(rate => (rate.UserId, rate.ProjectId));

    public IReadOnlyList<Rate> All => rates;

    /// <summary>The rates that are in force on any of these days.</summary>
    public IEnumerable<Rate> InForceOn(DateOnly[] days) =>
        (
            from level in _latestFirst
            from day in days
            let rate = level.FirstOrDefault(rate => rate.StartDate <= day)
            where rate?.Amount is not null
            select rate
        ).Distinct();

    public HashSet<string> UnitsOn(DateOnly[] days) => [.. InForceOn(days).Select(rate => rate.Unit)];

    /// <returns>A rate with an amount, or null if the work is unpriced.</returns>
    public Rate? Find(string personId, string projectId, DateOnly day)
    {
        // Stored events may have an id that isn't normalized. See MetricsQuery.For.
        projectId = IdText.Normal(projectId);
        return At(personId, projectId) ?? At(personId, "") ?? At("", projectId) ?? At("", "");

        Rate? At(string user, string project) =>
            _latestFirst[(user, project)].FirstOrDefault(rate => rate.StartDate <= day) is { Amount: not null } found
                ? found
                : null;
    }
}
