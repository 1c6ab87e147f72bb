using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;
using Pipeline.Features.Mirror;

namespace Pipeline.Cli.Commands.Mirror;

sealed record WrittenDay(DateOnly Day, long Events, long Bytes);

/// <param name="Unchanged">How many days kept their files, including the expired ones.</param>
sealed record MirrorReport(
    IReadOnlyList<WrittenDay> Written,
    IReadOnlyList<DateOnly> Removed,
    int Unchanged,
    bool IsPeopleWritten,
    DateOnly? ExpiredBefore
);

/// <summary>One run of the command. <c>src/Features/Mirror/README.md</c> has its order of effects.</summary>
sealed class MirrorRun(IngestApi api)
{
    const string Route = "api/v1/ops/mirror/days";

    const int PassesMax = 5;

    static readonly PageColumn[] PeopleColumns = [new("user_id"), new("person_id"), new("name"), new("team")];

    readonly SortedDictionary<DateOnly, WrittenDay> _written = [];
    readonly SortedSet<DateOnly> _removed = [];
    int _unchanged;
    bool _isPeopleWritten;

    public async Task<MirrorReport> RunAsync(string path, CancellationToken cancellationToken)
    {
        var list = await ListAsync(cancellationToken);
        using var folder = new MirrorFolder(path);
        for (var pass = 1; pass <= PassesMax; pass++)
        {
            var isComplete = false;
            try
            {
                await UpdateAsync(folder, list, cancellationToken);
                isComplete = true;
            }
            catch (HttpRequestException e)
                when (e.InnerException
                        is IOException { InnerException: not SocketException } disk
                            and not HttpIOException
                )
            {
                throw new CommandFailedException($"cannot write to {path}: {disk.Message}");
            }
            catch (Exception e) when (pass < PassesMax && MayPass(e))
            {
                Console.Error.WriteLine(TerminalText.Escape($"Trying again after this error: {e.Message}"));
                await Task.Delay(
                    (e as CommandFailedException)?.RetryAfter ?? TimeSpan.FromSeconds(1),
                    cancellationToken
                );
            }
            var generation = list.Generation;
            list = await ListAsync(cancellationToken);
            if (isComplete && list.Generation == generation)
                return new([.. _written.Values], [.. _removed], _unchanged, _isPeopleWritten, folder.ExpiredBefore);
        }
        throw new CommandFailedException(
            "erasures, undos or promotions kept changing the events. Run the command again."
        );
    }

    /// <summary>Ingest breaks the download of a day that loses events meanwhile, and rejects one that has lost all.</summary>
    static bool MayPass(Exception e) =>
        e
            is HttpRequestException
                or CommandFailedException
                {
                    Status: HttpStatusCode.NotFound or HttpStatusCode.Gone or >= HttpStatusCode.InternalServerError
                };

    async Task<MirrorList> ListAsync(CancellationToken cancellationToken) =>
        (await api.GetAsync(Route, [], cancellationToken)).Deserialize<MirrorList>(MirrorCommand.Strict)!;

    async Task UpdateAsync(MirrorFolder folder, MirrorList list, CancellationToken cancellationToken)
    {
        var (versions, peopleVersion) = await folder.OpenAsync(list, cancellationToken);
        await UpdatePeopleAsync(folder, list, peopleVersion, cancellationToken);
        bool IsFrozen(DateOnly day) => day < folder.ExpiredBefore && versions.ContainsKey(day);
        foreach (var day in versions.Keys.Except(list.Days.Select(d => d.Day)).Where(day => !IsFrozen(day)).ToList())
        {
            folder.Delete(day);
            versions.Remove(day);
            _written.Remove(day);
            _removed.Add(day);
        }
        var changed = list.Days.Where(d => !IsFrozen(d.Day) && versions.GetValueOrDefault(d.Day) != d.Version).ToList();
        foreach (var (index, (day, _, events)) in changed.Index())
        {
            Console.Error.WriteLine(
                string.Create(
                    CultureInfo.InvariantCulture,
                    $"Writing {day:O} ({index + 1} of {changed.Count}): {events:N0} events"
                )
            );
            // If the day expires just now, its remainder must not replace the whole file.
            KeyValuePair<string, string?>[] query = versions.ContainsKey(day) ? [] : [new("allow_expired", "true")];
            var (bytes, rows) = await folder.WriteAsync(
                MirrorFolder.GetDayFile(day),
                list,
                file => api.DownloadAsync($"{Route}/{day:O}", query, file, cancellationToken),
                cancellationToken
            );
            _written[day] = new(day, rows, bytes);
            _removed.Remove(day);
        }
        _unchanged = versions.Keys.Count(day => !_written.ContainsKey(day));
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
        _isPeopleWritten = true;
    }
}
