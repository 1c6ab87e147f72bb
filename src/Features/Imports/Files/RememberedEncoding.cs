using Pipeline.Features.Imports.Uploads;

namespace Pipeline.Features.Imports.Files;

/// <summary>Offers the encoding that a team last chose, for a file that isn't UTF-8. It is never applied.</summary>
sealed class RememberedEncoding(NpgsqlDataSource database)
{
    /// <summary>An undone import isn't used, because it may have been undone for its encoding.</summary>
    static readonly string Select = $"""
        SELECT settings->>'encoding' FROM control.imports i
        WHERE tenant = $1 AND settings->>'encoding' !~* '^$|utf.?8' AND {UploadSql.Remains("i.import_id")}
        ORDER BY received_at DESC LIMIT 1
        """;

    /// <param name="problem">Why a file that was sent without <c>encoding</c> can't be read.</param>
    public async Task<Problem> AddToAsync(Problem problem, string tenant, CancellationToken cancellationToken)
    {
        // An error with choices isn't about invalid UTF-8.
        if (problem is not { Parameter: "encoding", Extensions: [] })
            return problem;
        try
        {
            if (await database.Command(Select, tenant).FirstOrDefaultAsync<string?>(cancellationToken) is not { } name)
                return problem;
            var settings = new Dictionary<string, string> { ["encoding"] = name };
            return problem with { Extensions = [("remembered_settings", settings)] };
        }
        catch (Exception e) when (StoreErrors.TryLog(e))
        {
            return problem;
        }
    }
}
