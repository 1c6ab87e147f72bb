using Pipeline.Contracts.Ids;
using Pipeline.Hosting.Privacy;
using Pipeline.Operations.Erasure;
using Pipeline.Operations.Replays;
using Pipeline.Sinks.Redaction;

namespace Pipeline.Features.Mirror;

/// <summary>
/// Gives a new version to the days on which other people's events name the erased person. Those rows don't change, but
/// a download leaves the id out.
/// </summary>
sealed class MirrorErasure : IErasureStep
{
    /// <summary>
    /// A packed event has no assignee and no escaped name, and usually not even its own <c>user_id</c>. Without an escape,
    /// a plain id ($5) has only one spelling.
    /// </summary>
    const string SelectCandidates = $"""
        SELECT {EventColumns.Sql} FROM events, coalesce(value, convert_to(packed, 'UTF8')) AS bytes
        WHERE tenant = $1 AND received_at <= $2 AND occurred_at >= $3 AND occurred_at < $4
            AND (packed IS NULL OR strpos(packed, 'user_id') + strpos(packed, 'userId') > 0)
            AND position($5 IN bytes) + position(decode('5c', 'hex') IN bytes) > 0
        """;

    public async Task AfterEventsAsync(
        NpgsqlDataSource database,
        ErasureRequest request,
        CancellationToken cancellationToken
    )
    {
        await using var session = await database.OpenConnectionAsync(cancellationToken);
        foreach (var revision in await RevisionSql.AllAsync(session, cancellationToken))
        {
            await RevisionSql.UseAsync(session, revision, cancellationToken);
            foreach (var day in await FindDaysAsync(session, request, cancellationToken))
                await session.Command("SELECT edit_day($1, $2, 0)", request.Tenant, day).RunAsync(cancellationToken);
        }
    }

    /// <summary>Reads the events as a download does, so that both look at the same fields.</summary>
    static async Task<HashSet<DateOnly>> FindDaysAsync(
        NpgsqlConnection session,
        ErasureRequest request,
        CancellationToken cancellationToken
    )
    {
        HashSet<DateOnly> days = [];
        var user = IdText.Normal(request.UserId);
        using var columns = new EventColumns(
            (row, path, value) =>
            {
                if (PersonFields.HoldsId(path) && IdText.Normal(value.Label!) == user)
                    days.Add(DateOnly.FromDateTime(UnixTime.FromUs(row.LoggedAtUs)));
                return false;
            },
            mayHideAnyText: _ => false
        );
        await using var command = session.Command(
            SelectCandidates,
            request.Tenant,
            request.ReceivedUntil,
            request.OccurredFrom,
            request.OccurredTo,
            user.All(c => char.IsAsciiLetterOrDigit(c) || "-_.@:".Contains(c)) ? Encoding.ASCII.GetBytes(user) : []
        );
        await using var reader = await command.ExecuteReaderAsync(cancellationToken);
        for (var page = new ColumnPage(EventColumns.All); await reader.ReadAsync(cancellationToken); page.Clear())
            columns.Add(reader, request.Tenant, page);
        return days;
    }
}
