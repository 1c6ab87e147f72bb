using System.Text;
using Pipeline.Features.Imports;
using Pipeline.Features.Imports.Files;
using Pipeline.Features.Imports.LabelStudio;
using Pipeline.Features.Imports.Notes;
using Pipeline.Hosting.Http;

namespace Pipeline.Unit.Tests.Features.Imports.LabelStudio;

/// <summary>
/// Counts events as events-postgres does. Each id counts once, and an increase of a running total is credited to the
/// user who caused it.
/// </summary>
sealed class CountedEvents
{
    readonly HashSet<string> _ids = [];
    readonly Dictionary<string, double> _totals = [];
    readonly Dictionary<string, double> _seconds = [];
    readonly List<ImportedEvent> _events = [];

    public int Of(string type) => _events.Count(e => (string?)e.Data["type"] == type);

    public double SecondsOf(int person) => _seconds.GetValueOrDefault($"label-studio:{person}");

    public double Seconds => _seconds.Values.Sum();

    /// <summary>The totals, for comparing two ways of reaching the same state.</summary>
    public string Totals =>
        $"{Of("create")} created, {Of("update")} updated, {Of("submit") + Of("resubmit")} submitted, {Of("skip")} skipped, {Seconds} s";

    public async Task AddAsync(params IEnumerable<string> bodies)
    {
        foreach (var body in bodies)
        foreach (var e in (await LabelStudioResult.ReadAsync(body)).Events)
        {
            if (!_ids.Add(e.SourceKey))
                continue;
            _events.Add(e);
            if (e.TotalMs is not { } total)
                continue;
            if (e.UserId == "label-studio:nobody")
            {
                _totals[(string)e.Data["objectId"]!] = total;
                continue;
            }
            var known = _totals.GetValueOrDefault((string)e.Data["objectId"]!);
            _totals[(string)e.Data["objectId"]!] = Math.Max(total, known);
            _seconds[e.UserId] = _seconds.GetValueOrDefault(e.UserId) + Math.Max(0, total - known) / 1000;
        }
    }
}

/// <summary>The result of importing one body.</summary>
sealed record LabelStudioResult(ImportSession Session, IReadOnlyList<ImportedEvent> Events, Problem? Problem)
{
    public static Task<LabelStudioResult> ReadAsync(
        string body,
        bool isDisconnected = false,
        string? project = null,
        IImportNotes? notes = null
    ) => ReadAsync(new MemoryStream(Encoding.UTF8.GetBytes(body)), isDisconnected, project, notes);

    public static async Task<LabelStudioResult> ReadAsync(
        Stream body,
        bool isDisconnected = false,
        string? project = null,
        IImportNotes? notes = null
    )
    {
        var cancellationToken = TestContext.Current.CancellationToken;
        var events = new List<ImportedEvent>();
        var session = new ImportSession("default", "label-studio", (_, chunk, _) =>
        {
            events.AddRange(chunk);
            return Task.CompletedTask;
        }) { ClientDisconnected = new CancellationToken(isDisconnected), Notes = notes };
        var (file, problem) = await ImportFile.ReadAsync(body, long.MaxValue, cancellationToken);
        await using (file)
            problem ??= await new LabelStudioImporter(project).ReadAsync(file!, session, cancellationToken);
        await session.FlushAsync(cancellationToken);
        return new LabelStudioResult(session, events, problem);
    }

    public IEnumerable<string> Types => Events.Select(e => (string)e.Data["type"]!);
}
