using Pipeline.Features.People.Names;
using Pipeline.Hosting.Privacy;

namespace Pipeline.Features.People.Team;

/// <summary>Marks an endpoint whose <see cref="Roster"/> must include the archive.</summary>
sealed record NeedsArchive;

/// <summary>The decisions that apply to one request. <see cref="RosterFilter"/> reads them.</summary>
sealed record Roster(PersonMap People, Archive Archive);

static class RosterOfRequest
{
    public static PersonMap People(this HttpContext http) => http.Features.Get<Roster>()?.People ?? PersonMap.Empty;

    public static Archive Archive(this HttpContext http) => http.Features.Get<Roster>()!.Archive;

    /// <summary>A query without a window, which covers the user's pseudonym and merged ids.</summary>
    public static MetricsQuery PersonQuery(this HttpContext http, string? userId, string? projectId = null)
    {
        var pseudonym = http.RequestServices.GetRequiredService<Pseudonyms>().AlternateId(http.Tenant(), userId);
        var query = MetricsQuery.For(http.Tenant(), userId, projectId) with { UserPseudonym = pseudonym };
        return query.WithMerges(http.People());
    }

    /// <summary>For rows that keep their stored ids. A merged id gets its person's name, or else the kept id.</summary>
    public static async Task<IReadOnlyDictionary<string, string>> OfPeopleAsync(
        this NameStore names,
        HttpContext http,
        IEnumerable<string?> storedIds
    )
    {
        var people = storedIds.OfType<string>().Distinct().ToDictionary(id => id, http.People().PersonOf);
        var found = await names.ReadAsync(http.Tenant(), NamedKind.User, people.Values, http.RequestAborted);
        return people
            .Where(p => p.Key != p.Value || found.ContainsKey(p.Value))
            .ToDictionary(p => p.Key, p => found.GetValueOrDefault(p.Value, p.Value));
    }
}
