using System.Net;
using System.Runtime.ExceptionServices;
using System.Security.Cryptography;
using Pipeline.Features.Mirror;

namespace Pipeline.Cli.Commands.Mirror;

sealed record WrittenDay(DateOnly Day, long Events, long Bytes);

/// <summary>What one run has changed, and the state of the folder afterwards.</summary>
sealed class MirrorReport
{
    public List<WrittenDay> Written { get; } = [];

    public SortedSet<DateOnly> Removed { get; } = [];

    /// <summary>How many days kept their files, including the expired ones.</summary>
    public int Unchanged => Versions.Count - Written.Count;

    public bool IsPeopleWritten { get; set; }

    public DateOnly? ExpiredBefore { get; set; }

    /// <summary>The expired days whose files were kept, although PostgreSQL has other events for them.</summary>
    public List<DateOnly> Outdated { get; set; } = [];

    /// <summary>Of every day's file. A loader that compares them also learns what an interrupted run has changed.</summary>
    public SortedDictionary<DateOnly, string> Versions { get; set; } = [];
}

/// <summary>One run of the command. <c>src/Features/Mirror/README.md</c> has its order of effects.</summary>
sealed class MirrorRun(IngestApi api)
{
    const string Route = "api/v1/ops/mirror/days";

    const int PassesMax = 5,
        FailedDaysMax = 3;

    /// <summary>A run that waited forever would keep the folder locked.</summary>
    static readonly TimeSpan IdleTimeout = TimeSpan.FromMinutes(5);

    static readonly PageColumn[] PeopleColumns = [new("user_id"), new("person_id"), new("name"), new("team")];

    readonly MirrorReport _report = new();

    public async Task<MirrorReport> RunAsync(string path, CancellationToken cancellationToken)
    {
        var list = await ListAsync(cancellationToken);
        using var folder = new MirrorFolder(path);
        for (var pass = 1; pass <= PassesMax; pass++)
            try
            {
                list = pass == 1 ? list : await ListAsync(cancellationToken);
                await UpdateAsync(folder, list, cancellationToken);
                if ((await ListAsync(cancellationToken)).Generation == list.Generation)
                    return _report;
            }
            catch (Exception e) when (pass < PassesMax && IsTemporary(e))
            {
                Console.Error.WriteLine(TerminalText.Escape($"Trying again after this error: {e.Message}"));
                await Task.Delay(
                    (e as CommandFailedException)?.RetryAfter ?? TimeSpan.FromSeconds(pass),
                    cancellationToken
                );
            }
        throw new CommandFailedException(
            "erasures, undos or promotions kept changing the events. Run the command again."
        );
    }

    /// <summary>Ingest breaks the download of a day that loses events meanwhile, and rejects one that has lost all.</summary>
    static bool IsTemporary(Exception e) =>
        e
            is HttpRequestException
                or CommandFailedException
                {
                    Status: HttpStatusCode.NotFound or HttpStatusCode.Gone or >= HttpStatusCode.InternalServerError
                };

    async Task<MirrorList> ListAsync(CancellationToken cancellationToken)
    {
        using var json = new MemoryStream();
        await api.DownloadAsync(Route, json, IdleTimeout, cancellationToken);
        return JsonSerializer.Deserialize<MirrorList>(json.ToArray(), MirrorCommand.Strict)!;
    }

    async Task UpdateAsync(MirrorFolder folder, MirrorList list, CancellationToken cancellationToken)
    {
        (_report.Versions, var peopleVersion) = await folder.OpenAsync(list, cancellationToken);
        var versions = _report.Versions;
        await UpdatePeopleAsync(folder, list, peopleVersion, cancellationToken);
        bool IsFrozen(DateOnly day) => day < folder.ExpiredBefore && versions.ContainsKey(day);
        foreach (var day in versions.Keys.Except(list.Days.Select(d => d.Day)).Where(day => !IsFrozen(day)).ToList())
        {
            folder.Delete(day);
            versions.Remove(day);
            _report.Written.RemoveAll(written => written.Day == day);
            _report.Removed.Add(day);
        }
        var changed = list.Days.Where(d => versions.GetValueOrDefault(d.Day) != d.Version).ToList();
        (_report.ExpiredBefore, _report.Outdated) = (
            folder.ExpiredBefore,
            [.. changed.Select(d => d.Day).Where(IsFrozen)]
        );
        changed.RemoveAll(d => IsFrozen(d.Day));
        List<Exception> failures = [];
        // A day that always fails must not keep the later ones from being written.
        foreach (var (index, (day, _, events)) in changed.Index().TakeWhile(_ => failures.Count < FailedDaysMax))
            try
            {
                Console.Error.WriteLine(
                    string.Create(
                        CultureInfo.InvariantCulture,
                        $"Writing {day:O} ({index + 1} of {changed.Count}): {events:N0} events"
                    )
                );
                await WriteDayAsync(folder, list, day, cancellationToken);
            }
            catch (Exception e) when (IsTemporary(e))
            {
                failures.Add(e);
            }
        if (failures is [var first, ..])
            ExceptionDispatchInfo.Throw(first);
    }

    async Task WriteDayAsync(MirrorFolder folder, MirrorList list, DateOnly day, CancellationToken cancellationToken)
    {
        // If the day expires just now, its remainder must not replace the whole file.
        var path = $"{Route}/{day:O}{(_report.Versions.ContainsKey(day) ? "" : "?allow_expired=true")}";
        (_report.Versions[day], var rows, var bytes) = await folder.WriteAsync(
            MirrorFolder.GetDayFile(day),
            list,
            file => api.DownloadAsync(path, file, IdleTimeout, cancellationToken),
            cancellationToken
        );
        _report.Written.RemoveAll(written => written.Day == day);
        _report.Written.Add(new(day, rows, bytes));
        _report.Removed.Remove(day);
    }

    async Task UpdatePeopleAsync(
        MirrorFolder folder,
        MirrorList list,
        string? stored,
        CancellationToken cancellationToken
    )
    {
        var version = Convert.ToHexStringLower(SHA256.HashData(JsonSerializer.SerializeToUtf8Bytes(list.People)));
        if (version == stored)
            return;
        var page = new ColumnPage(PeopleColumns);
        foreach (var person in list.People)
            page.Add(person.UserId).Add(person.PersonId).Add(person.Name).Add(person.Team);
        var footer = new MirrorFooter(list.Installation, list.Tenant, version);
        var pages = new[] { page }.Where(people => people.Rows > 0).ToAsyncEnumerable();
        await folder.WriteAsync(
            MirrorFolder.PeopleFile,
            list,
            file => ParquetPages.WriteAsync(PeopleColumns, pages, footer, file, cancellationToken),
            cancellationToken
        );
        _report.IsPeopleWritten = true;
    }
}
