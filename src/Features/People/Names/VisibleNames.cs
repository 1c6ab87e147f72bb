using Pipeline.Features.People.Team;

namespace Pipeline.Features.People.Names;

/// <summary>
/// The names that a caller may read. A key that is bound to a project sees that project and its members. A key that is
/// bound to a user sees that user and their projects.
/// </summary>
sealed class VisibleNames(NameStore names, MemberReader members)
{
    public async Task<string?> ReadAsync(HttpContext http, NamedKind kind, string id)
    {
        var isVisible = await FilterAsync(http);
        return isVisible(kind, id) ? await names.ReadAsync(http.Tenant(), kind, id, http.RequestAborted) : null;
    }

    public async Task<IEnumerable<NamedId>> ReadAllAsync(HttpContext http)
    {
        var isVisible = await FilterAsync(http);
        return (await names.ReadAllAsync(http.Tenant(), http.RequestAborted)).Where(n => isVisible(n.Kind, n.Id));
    }

    async Task<Func<NamedKind, string, bool>> FilterAsync(HttpContext http)
    {
        var caller = http.Caller();
        if ((caller.UserId ?? caller.ProjectId) is null)
            return (_, _) => true;
        var query = http.PersonQuery(caller.UserId, caller.ProjectId);
        var memberships = await members.ReadAsync(query, after: null, int.MaxValue, http.RequestAborted);
        var users = memberships.SelectMany(m => query.People.IdsOf(m.UserId)).Concat(query.UserIds).ToHashSet();
        var projects = memberships.Select(m => m.ProjectId).Append(caller.ProjectId).ToHashSet();
        return (kind, id) => kind == NamedKind.User ? users.Contains(id) : projects.Contains(id);
    }
}
