using System.Data;
using Pipeline.Operations.Backups;
using Pipeline.Operations.Erasure;
using Pipeline.Operations.Replays;
using Pipeline.Operations.Retention;

namespace Pipeline.Features.Mirror;

/// <param name="Installation">Identifies the database. A restore of its backup keeps it.</param>
/// <param name="Generation">Changes with each erasure, undo and promotion. If it changed during a load, list again.</param>
/// <param name="ExpiredBefore">Retention has dropped events of the days before this one. Keep your copies of them.</param>
/// <param name="Days">The days that have events, oldest first.</param>
/// <param name="People">The ids that have a merge, a name or a team.</param>
sealed record MirrorList(
    string Installation,
    string Tenant,
    string Generation,
    DateOnly? ExpiredBefore,
    IReadOnlyList<MirrorDay> Days,
    IReadOnlyList<MirrorPerson> People
);

/// <param name="Day">The UTC date on which Kafka logged the events.</param>
/// <param name="Version">Changes whenever the day's events do.</param>
sealed record MirrorDay(DateOnly Day, string Version, long Events);

/// <param name="PersonId">The id that was kept in a merge, or else the user id. The name and team are this id's.</param>
sealed record MirrorPerson(string UserId, string PersonId, string? Name, string? Team);

/// <summary>One version of a day, and where its rows are.</summary>
sealed record StoredDay(string Revision, string Tenant, MirrorDay Day, List<DayOffsets> Offsets);

sealed record DayOffsets(int LogId, long FirstOffset, long LastOffset);

/// <summary>Reads the days of the live revision from <c>logged_days</c>. Each method reads one snapshot.</summary>
sealed class MirrorDays(NpgsqlDataSource database)
{
    /// <summary>Raise this when the files' columns or contents change, so that mirrors rewrite every day.</summary>
    const string Format = "1";

    const string SelectState = $"""
        SELECT revision, ({ErasureList.SelectDatabase}) AS installation,
            concat_ws('.', revision, version, (SELECT extract(epoch FROM max(replaced_at)) FROM control.replays),
                (SELECT count(verified_at) FROM control.erasure_steps WHERE store = '{ErasureRequests.Postgres}')) AS generation,
            ((rows_from - interval '1 microsecond') AT TIME ZONE 'UTC')::date + 1 AS expired_before
        FROM control.tombstone_state, control.live LEFT JOIN control.retention USING (revision)
        """;

    /// <summary>During an upgrade, the retention of an earlier release can drop a week and leave its counts.</summary>
    const string SelectDays = $$"""
        SELECT day, sum(events)::bigint AS events,
            left(encode(sha256('{{Format}}'::bytea || string_agg(uuid_send(stamp), '' ORDER BY log_id)), 'hex'), 32) AS version
        FROM {0}.logged_days WHERE tenant = $1 {1}
            AND date_trunc('week', day::timestamp) IN (SELECT monday FROM {0}.weeks WHERE has_table)
        GROUP BY day HAVING sum(events) > 0 ORDER BY day
        """;

    const string SelectOffsets = """
        SELECT log_id, first_offset, last_offset FROM {0}.logged_days WHERE tenant = $1 AND day = $2 AND log_id > 0
        ORDER BY log_id
        """;

    const string SelectPeople = """
        SELECT user_id, coalesce(person_id, user_id) AS person_id, nullif(n.name, '') AS name, team
        FROM pipeline.internal_event_people($1)
            FULL JOIN (SELECT id AS user_id FROM control.names WHERE tenant = $1 AND kind = 'user') AS named USING (user_id)
            LEFT JOIN control.names n ON n.tenant = $1 AND n.kind = 'user' AND n.id = coalesce(person_id, user_id)
        ORDER BY user_id
        """;

    internal sealed record State(string Revision, string Installation, string Generation, DateOnly? ExpiredBefore);

    public async Task<MirrorList> ListAsync(string tenant, CancellationToken cancellationToken)
    {
        await using var session = await database.OpenConnectionAsync(cancellationToken);
        await RemovedWeeks.RecordAsync(session, cancellationToken);
        await using var snapshot = await session.BeginTransactionAsync(
            IsolationLevel.RepeatableRead,
            cancellationToken
        );
        var state = await session.Command(SelectState).SingleAsync<State>(cancellationToken);
        return new(
            state.Installation,
            tenant,
            state.Generation,
            state.ExpiredBefore,
            await session.Command(SelectDays.In(state.Revision), tenant).ToListAsync<MirrorDay>(cancellationToken),
            await session.Command(SelectPeople, tenant).ToListAsync<MirrorPerson>(cancellationToken)
        );
    }

    /// <returns>No day if it has no events.</returns>
    public async Task<(State State, StoredDay? Day)> FindAsync(
        string tenant,
        DateOnly date,
        CancellationToken cancellationToken
    )
    {
        await using var session = await database.OpenConnectionAsync(cancellationToken);
        await using var snapshot = await session.BeginTransactionAsync(
            IsolationLevel.RepeatableRead,
            cancellationToken
        );
        var state = await session.Command(SelectState).SingleAsync<State>(cancellationToken);
        var day = await session
            .Command(SelectDays.In(state.Revision, "AND day = $2"), tenant, date)
            .FirstOrDefaultAsync<MirrorDay>(cancellationToken);
        var offsets = await session
            .Command(SelectOffsets.In(state.Revision), tenant, date)
            .ToListAsync<DayOffsets>(cancellationToken);
        return (state, day is null ? null : new(state.Revision, tenant, day, offsets));
    }
}
