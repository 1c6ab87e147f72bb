namespace Pipeline.Features.People.Team;

static class MergeReader
{
    public const string Sql =
        "SELECT user_id, person_id FROM control.people WHERE tenant = $1 AND person_id <> user_id";

    public static async Task<PersonMap> ReadAsync(
        NpgsqlConnection session,
        string tenant,
        CancellationToken cancellationToken
    ) => new((await session.Command(Sql, tenant).ToListAsync<(string, string)>(cancellationToken)).ToDictionary());
}
