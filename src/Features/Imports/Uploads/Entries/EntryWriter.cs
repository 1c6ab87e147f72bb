using System.Text.RegularExpressions;
using Pipeline.Features.Imports.Accounting;
using Pipeline.Features.Imports.Publishing;
using Pipeline.Features.Imports.Spreadsheets;
using Pipeline.Features.Imports.Spreadsheets.History;
using Pipeline.Features.Imports.Spreadsheets.Rows;
using Pipeline.Features.Imports.Undo;
using Pipeline.Features.Imports.Uploads.Uncounted;
using Pipeline.Features.People.Calendar;
using Pipeline.Hosting.Privacy;

namespace Pipeline.Features.Imports.Uploads.Entries;

/// <summary>Imports a manual entry as an upload of one row.</summary>
sealed class EntryWriter(
    EntryStore entries,
    CorrectedRowStore correctedRows,
    UncountedStore uncounted,
    UploadReplacer replacer,
    ImportLock imports,
    UndoRequests undos,
    TeamZones teamZones,
    Pseudonyms pseudonyms,
    IngestOptions options
)
{
    /// <summary>The location of a manual entry, where a table's row has one such as <c>row 7</c>.</summary>
    public const string Location = "entry";

    public const string Source = "manual";

    static readonly Problem NotFound =
            new(404, "no_such_entry", "No entry has this id. GET imports/entries lists the ids."),
        AlreadyCorrected =
            new(
                409,
                "already_corrected",
                "This work has been corrected or dismissed already. Reload the list to see its current state."
            ),
        SavedBefore =
            AlreadyCorrected with
            {
                Detail = "This entry was saved before, with other values. Correct or undo it in the list of imports.",
            };

    /// <param name="entry">It must be valid.</param>
    /// <returns>The id of the last upload, or why there is none.</returns>
    public Task<(Guid? ImportId, Problem? Problem)> AddAsync(
        Caller caller,
        NewEntry entry,
        CancellationToken cancellationToken
    ) => imports.RunAsync(caller.ActsFor, () => AddAllAsync(caller, entry, cancellationToken), cancellationToken);

    /// <summary>The uncounted work is closed last, so that it stays open if a person's entry fails.</summary>
    async Task<(Guid?, Problem?)> AddAllAsync(Caller caller, NewEntry entry, CancellationToken cancellationToken)
    {
        List<Guid> added = [];
        foreach (var own in entry.Split())
        {
            // A repeated request gets the same event ids, so it counts once.
            var key =
                entry.People is not null
                    ? $"{EventIdentity.OfSource($"{entry.Resolves}", IdText.Normal(own.UserId!.Trim()))}"
                : (entry.Replaces ?? entry.Resolves) is { } target
                    ? $"{target}/{await entries.CountCorrectionsAsync(caller.ActsFor, target, cancellationToken)}"
                : $"{entry.Id ?? Guid.NewGuid()}";
            var (importId, problem) = await AddOneAsync(caller, own, key, cancellationToken);
            if (importId is null)
                return (null, problem);
            added.Add(importId.Value);
        }
        foreach (var importId in entry.Resolves is null ? [] : added)
            await uncounted.ResolveAsync(caller.ActsFor, entry.Resolves, [], importId, cancellationToken);
        return (added[^1], null);
    }

    async Task<(Guid? ImportId, Problem? Problem)> AddOneAsync(
        Caller caller,
        NewEntry entry,
        string key,
        CancellationToken cancellationToken
    )
    {
        var (tenant, corrects) = (caller.ActsFor, entry.Replaces ?? entry.Resolves);
        var old = entry.Replaces is { } rowId ? await entries.FindAsync(tenant, rowId, cancellationToken) : null;
        if (entry.Replaces is not null && old is not { IsCorrected: false })
            return (null, old is null ? NotFound : AlreadyCorrected);
        if (
            entry.Resolves is { } item
            && await uncounted.IsOpenAsync(tenant, item, cancellationToken) is not true and var isOpen
        )
            return (null, isOpen is null ? UncountedStore.NotFound : AlreadyCorrected);
        if (
            entry is { Replaces: null, Resolves: { } open }
            && await uncounted.FindPaidAsync(tenant, open, cancellationToken) is { } reason
        )
            return (null, AlreadyPaid(reason));

        var zoneName = entry.TimeZone ?? old?.TimeZone ?? await teamZones.ReadAsync(tenant, cancellationToken);
        var zone = ZoneNames.TryFind(zoneName ?? "UTC", out var found) ? found : TimeZoneInfo.Utc;
        var user = IdText.Normal(entry.UserId!.Trim());
        var objects = entry.Objects ?? (entry.Hours > 0 ? old?.Objects : null) ?? 0;
        var work = new WorkEntry(
            user,
            IdText.Normal(entry.ProjectId!.Trim()),
            new WallTime(entry.Date!.Value, null, null),
            entry.Milliseconds,
            objects
        )
        {
            Id = key,
            // Keep the corrected row's start time, so that time that overlaps other work is still paid only once.
            Start =
                old is { Start: { } start } && old.Day == entry.Date
                    ? new WallTime(DateOnly.FromDateTime(start), start.TimeOfDay, TimeSpan.Zero)
                    : null,
        };
        var (ids, ownId) = (old?.EventIds ?? [], EventIdentity.OfSource(Source, key));
        switch (
            await entries.FindRepeatedAsync(tenant, ownId, pseudonyms.ForLookup(tenant, user), work, cancellationToken)
        )
        {
            case (not null, false, _):
                return (null, SavedBefore);
            case ({ } first, _, true):
                return (first, null);
        }
        var request = new UploadRequest(tenant, Source)
        {
            Sender = caller.Name,
            Reason = pseudonyms.IsEnabled
                ? Regex.Replace(entry.Reason!.Trim(), $"(?i)(?<![a-z0-9]){Regex.Escape(user)}(?![a-z0-9])", "…")
                : entry.Reason!.Trim(),
            Corrects = corrects,
            Original =
                old?.Source == Source
                    ? old.Original
                    : await uncounted.FindCorrectedRowAsync(tenant, entry.Resolves, cancellationToken) ?? corrects,
            Replaces = old?.Source == Source ? old.Uploads : [],
            Freed = new() { All = [.. ids] },
        };
        var result = await replacer.ReplaceAsync(
            request,
            session => ReadAsync(session, work, zone, cancellationToken),
            old is null ? null : UndoAsync,
            cancellationToken
        );
        if (result.Report?.ImportId is not { } importId)
            return (null, result.Problem);
        if (old is { Source: not Source })
            await uncounted.AddCorrectedAsync(tenant, entry.Replaces!.Value, old.Uploads, importId, cancellationToken);
        await uncounted.ResolveAsync(tenant, null, request.Replaces, importId, cancellationToken);
        // The earlier entry's events have been removed already. This undo only marks it as undone in the list.
        if (request.Replaces is not [])
            await replacer.UndoAsync(tenant, request.Replaces, cancellationToken);
        return (importId, null);

        async Task<UndoStatus> UndoAsync()
        {
            await correctedRows.SaveAsync(tenant, entry.Replaces!.Value, cancellationToken);
            return await undos.WaitAsync(
                await undos.UndoEventsAsync(tenant, old.Source, ids, cancellationToken),
                UploadReplacer.UndoTimeout,
                cancellationToken
            );
        }
    }

    static Problem AlreadyPaid(string reason) =>
        AlreadyCorrected with
        {
            Detail =
                reason == LeftOutReason.OutlierCode
                    ? "This work is no longer an outlier, so an entry would pay it twice. Dismiss the item instead."
                    : "Another import has hours for this row, so an entry could pay them twice. Correct the row "
                        + "instead, or send the file again and replace the earlier imports.",
        };

    async Task<Problem?> ReadAsync(
        ImportSession session,
        WorkEntry work,
        TimeZoneInfo zone,
        CancellationToken cancellationToken
    )
    {
        session.Format = "Manual entry";
        var today = new Dictionary<string, TimeSpan>
        {
            [work.UserId] = TimeSpan.FromMilliseconds(work.Milliseconds!.Value),
        };
        if (new WorkTimeline(zone, session.ReceivedAt, today).Place(work, zone, out var time) is not null)
            return Problem.InvalidParameter("date", "must not be in the future.");
        var row = new ReadRow(new TableRow(1, Location, []))
        {
            Work = work,
            Time = time,
            Zone = zone,
            Key = work.Id!,
        };
        try
        {
            await session.Upload!.AddPeopleAsync([(work.UserId, time.End)], cancellationToken);
            row = (await new DayPlanner(zone, session).PlaceAsync([row], cancellationToken))[0];
            if (row.Error is { } error)
                return new Problem(400, error.Reason, error.Detail);
            var stated = new FileRow(row.Source.Location) { Milliseconds = work.Milliseconds, Objects = work.Objects };
            foreach (var e in row.Events(session))
                await session.AddAsync(e with { Row = stated }, cancellationToken);
            await session.FlushAsync(cancellationToken);
            return session.Rejections is [var rejected, ..] ? new Problem(400, rejected.Reason, rejected.Detail) : null;
        }
        catch (DeliveryFailedException e)
        {
            return new Problem(
                503,
                "not_taken",
                $"{e.Message} Undo the unfinished entry in the list of imports, and enter it again."
            )
            {
                RetryAfter = options.RetryAfter,
            };
        }
    }
}
