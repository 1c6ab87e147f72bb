using Pipeline.Features.Pay.Statements;

namespace Pipeline.Features.Pay.Rates;

/// <summary>Adds names to rates, and finds out whether they match any work.</summary>
static class RateListing
{
    public static async Task<List<ListedRate>> DescribeAsync(
        PayTransaction pay,
        IReadOnlyList<Rate> rates,
        CancellationToken cancellationToken
    )
    {
        var users = await pay.ReadNamesAsync("user", rates.Select(rate => rate.UserId), cancellationToken);
        var projects = await pay.ReadNamesAsync("project", rates.Select(rate => rate.ProjectId), cancellationToken);
        var levels = await ReadLevelsWithWorkAsync(pay, cancellationToken);
        return
        [
            .. from rate in rates
            let person = pay.Terms.People.PersonOf(rate.UserId)
            select new ListedRate(
                rate.UserId is "" ? null : rate.UserId,
                users.GetValueOrDefault(rate.UserId),
                rate.ProjectId is "" ? null : rate.ProjectId,
                projects.GetValueOrDefault(rate.ProjectId),
                rate.StartDate,
                rate.Unit,
                rate.Amount,
                person == rate.UserId ? null : person,
                levels.Contains((person, rate.ProjectId))
            ),
        ];
    }

    /// <summary>Whether one of the rates would match work if ids weren't case-sensitive.</summary>
    public static async Task<bool> AnyMatchesIgnoringCaseAsync(
        PayTransaction pay,
        IReadOnlyList<ListedRate> rates,
        CancellationToken cancellationToken
    )
    {
        static string Key((string? User, string? Project) level) => $"{level.User}\n{level.Project}";
        var levels = rates is [] ? [] : await ReadLevelsWithWorkAsync(pay, cancellationToken);
        var keys = levels.Select(level => Key(level)).ToHashSet(StringComparer.OrdinalIgnoreCase);
        return rates.Any(rate => keys.Contains(Key((rate.MergedInto ?? rate.UserId, rate.ProjectId))));
    }

    static async Task<HashSet<(string, string)>> ReadLevelsWithWorkAsync(
        PayTransaction pay,
        CancellationToken cancellationToken
    )
    {
        HashSet<(string, string)> levels = [("", "")];
        var members = pay.Command("SELECT user_id, project_id FROM pipeline.members WHERE tenant = $1");
        await foreach (var (user, stored) in members.StreamAsync<(string, string)>(cancellationToken))
        {
            var (person, project) = (pay.Terms.People.PersonOf(user), IdText.Normal(stored));
            levels.UnionWith([(person, project), (person, ""), ("", project)]);
        }
        return levels;
    }
}
