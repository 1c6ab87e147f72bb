using Parquet;
using Pipeline.Features.Mirror;
using Pipeline.Hosting.Http;

namespace Pipeline.Cli.Commands.Mirror;

/// <summary>A mirror's folder, locked for one run. It replaces and deletes only files whose footer it has checked.</summary>
sealed class MirrorFolder : IDisposable
{
    public const string PeopleFile = "people.parquet";

    /// <summary>Hive and Spark ignore names that start with an underscore.</summary>
    const string StateFile = "_mirror.json",
        LockFile = "_mirror.lock",
        TempFile = "_mirror.part";

    const string DayPrefix = "logged_date=";

    readonly string _path;
    readonly FileStream _lock;
    State? _state;

    sealed record State(string Installation, string Tenant, DateOnly? ExpiredBefore);

    public MirrorFolder(string path)
    {
        _path = path;
        try
        {
            PrivateFolder.Create(path);
        }
        catch (Exception e) when (e is IOException or ArgumentException)
        {
            throw new CommandFailedException($"cannot use \"{path}\" as a folder. {e.Message}");
        }
        try
        {
            _lock = new(PathOf(LockFile), FileMode.OpenOrCreate, FileAccess.Write, FileShare.None);
        }
        catch (IOException e) when (File.Exists(PathOf(LockFile)))
        {
            throw new CommandFailedException($"cannot lock {path}. Another run may be writing to it. {e.Message}");
        }
    }

    /// <summary>The days before this one are never rewritten or deleted.</summary>
    public DateOnly? ExpiredBefore => _state?.ExpiredBefore;

    public static string GetDayFile(DateOnly day) => Path.Combine($"{DayPrefix}{day:O}", "events.parquet");

    /// <summary>Checks that the folder mirrors the list's tenant, and records which days have expired.</summary>
    /// <returns>The version of each day that has a file, and that of the people.</returns>
    public async Task<(SortedDictionary<DateOnly, string> Days, string? People)> OpenAsync(
        MirrorList list,
        CancellationToken cancellationToken
    )
    {
        if ((_state = ReadState()) is not null)
            CheckSource(_path, _state.Installation, _state.Tenant, list);
        SortedDictionary<DateOnly, string> days = [];
        foreach (var folder in new DirectoryInfo(_path).EnumerateDirectories($"{DayPrefix}*"))
            if (
                DateOnly.TryParseExact(
                    folder.Name[DayPrefix.Length..],
                    "O",
                    CultureInfo.InvariantCulture,
                    default,
                    out var day
                ) && await ReadVersionAsync(GetDayFile(day), list, cancellationToken) is { } version
            )
                days[day] = version;
        var people = await ReadVersionAsync(PeopleFile, list, cancellationToken);
        File.Delete(PathOf(TempFile));
        var state = new State(list.Installation, list.Tenant, new[] { ExpiredBefore, list.ExpiredBefore }.Max());
        if (state != _state)
        {
            await WriteTempAsync(file =>
                JsonSerializer.SerializeAsync(file, state, ApiJson.Options, cancellationToken)
            );
            File.Move(PathOf(TempFile), PathOf(StateFile), overwrite: true);
        }
        _state = state;
        return (days, people);
    }

    /// <summary>Replaces a Parquet file in one step, once the new one is complete and on disk.</summary>
    public async Task<(string Version, long Rows, long Bytes)> WriteAsync(
        string name,
        MirrorList list,
        Func<Stream, Task> write,
        CancellationToken cancellationToken
    )
    {
        await WriteTempAsync(write);
        var (version, rows) = await ReadFooterAsync(PathOf(TempFile), list, cancellationToken);
        Directory.CreateDirectory(Path.GetDirectoryName(PathOf(name))!);
        File.Move(PathOf(TempFile), PathOf(name), overwrite: true);
        return (version, rows, new FileInfo(PathOf(name)).Length);
    }

    public void Delete(DateOnly day)
    {
        var file = new FileInfo(PathOf(GetDayFile(day)));
        file.Delete();
        if (!file.Directory!.EnumerateFileSystemInfos().Any())
            file.Directory.Delete();
    }

    string PathOf(string name) => Path.Combine(_path, name);

    async Task WriteTempAsync(Func<Stream, Task> write)
    {
        await using var file = File.Create(PathOf(TempFile));
        await write(file);
        file.Flush(flushToDisk: true);
    }

    State? ReadState()
    {
        try
        {
            return File.Exists(PathOf(StateFile))
                ? JsonSerializer.Deserialize<State>(File.ReadAllText(PathOf(StateFile)), MirrorCommand.Strict)
                : null;
        }
        catch (JsonException)
        {
            throw Foreign(PathOf(StateFile));
        }
    }

    async Task<string?> ReadVersionAsync(string name, MirrorList list, CancellationToken cancellationToken) =>
        File.Exists(PathOf(name)) ? (await ReadFooterAsync(PathOf(name), list, cancellationToken)).Version : null;

    static async Task<(string Version, long Rows)> ReadFooterAsync(
        string file,
        MirrorList list,
        CancellationToken cancellationToken
    )
    {
        await using var stream = File.OpenRead(file);
        try
        {
            await using var reader = await ParquetReader.CreateAsync(stream, cancellationToken: cancellationToken);
            var footer = MirrorFooter.From(reader.CustomMetadata) ?? throw Foreign(file);
            CheckSource(file, footer.Installation, footer.Tenant, list);
            return (footer.Version, reader.Metadata!.NumRows);
        }
        // The library throws many types for bytes that aren't Parquet.
        catch (Exception e) when (e is not (CommandFailedException or OperationCanceledException))
        {
            throw Foreign(file);
        }
    }

    static CommandFailedException Foreign(string file) =>
        new($"{file} is damaged, or pipeline mirror didn't write it. Move it away, or choose another folder.");

    static void CheckSource(string path, string installation, string tenant, MirrorList list)
    {
        if (installation != list.Installation)
            throw new CommandFailedException(
                $"{path} mirrors another installation. Choose another folder, or check --url."
            );
        if (tenant != list.Tenant)
            throw new CommandFailedException(
                $"{path} mirrors the tenant {tenant}, not {list.Tenant}. Give each tenant its own folder."
            );
    }

    public void Dispose()
    {
        File.Delete(PathOf(TempFile));
        _lock.Dispose();
    }
}
