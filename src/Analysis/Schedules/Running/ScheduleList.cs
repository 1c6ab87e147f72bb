using Pipeline.Hosting.Workers;
using Pipeline.Sinks.Postgres.Schema;

namespace Pipeline.Analysis.Schedules.Running;

/// <summary>The section <c>schedules</c> of <c>/health</c>.</summary>
/// <param name="Names">The schedules in use.</param>
/// <param name="Error">Why the file's current content isn't in use, or null if it is.</param>
sealed record ScheduleListState(string File, IReadOnlyList<string> Names, string? Error);

/// <summary>
/// The schedules of this process: those in the last valid content of the schedules file, and the stored ones. It has
/// its own worker, because a slow run must not make the schedules look removed.
/// </summary>
/// <param name="runsAnalyses">Whether this process also has an engine.</param>
sealed class ScheduleList(
    AnalysisSettings settings,
    bool runsAnalyses,
    ScheduleRegistry registry,
    SchemaReady schema,
    TimeProvider clock,
    ILogger<ScheduleList> log
) : PeriodicWorker(clock, log), IUpkeep
{
    IReadOnlyList<Schedule> _inFile = [];

    /// <summary>Null for a definition that this process can't read.</summary>
    Dictionary<(string Tenant, string Name, string Definition), Schedule?> _stored = [];
    string? _loadedText,
        _error;

    /// <summary>
    /// A reload replaces the dictionary, so other threads can keep using the one that they have read.
    /// </summary>
    public Dictionary<string, Schedule> ByKey { get; private set; } = [];

    public ScheduleListState State => new(settings.SchedulesPath, [.. _inFile.Select(s => s.Name)], _error);

    protected override TimeSpan Interval => TimeSpan.FromSeconds(5);

    protected override string FailureMessage => "The list of schedules could not be updated and will be retried.";

    string FileName => Path.GetFileName(settings.SchedulesPath);

    protected override Task PrepareAsync(CancellationToken cancellationToken) => schema.WaitAsync(cancellationToken);

    protected override async Task RunOnceAsync(CancellationToken cancellationToken)
    {
        ReloadFile();
        _stored = (await registry.ReadStoredAsync(null, cancellationToken)).ToDictionary(
            row => row,
            row => _stored.TryGetValue(row, out var known) ? known : TryRead(row.Tenant, row.Name, row.Definition)
        );
        var schedules = _inFile.UnionBy(_stored.Values.OfType<Schedule>(), s => s.Key).ToDictionary(s => s.Key);
        foreach (var key in schedules.Keys.Except(await registry.TouchAsync(schedules.Values, cancellationToken)))
        {
            var isJustLoaded = ByKey.GetValueOrDefault(key)?.Digest.SequenceEqual(schedules[key].Digest) != true;
            await registry.RegisterAsync(schedules[key], isJustLoaded, cancellationToken);
        }
        ByKey = schedules;
    }

    Schedule? TryRead(string tenant, string name, string definition)
    {
        try
        {
            return StoredSchedule.Read(tenant, name, JsonElement.Parse(definition));
        }
        catch (ScheduleException e)
        {
            Logger.ScheduleHasUnknownName(e.Message);
            return null;
        }
    }

    /// <summary>Compares the file's content, because its timestamp may not change when a link is replaced.</summary>
    void ReloadFile()
    {
        try
        {
            var text = ScheduleFile.ReadText(settings.SchedulesPath);
            if (text == _loadedText && _error is null)
                return;
            var schedules = ScheduleFile.Parse(text, FileName);
            (_inFile, _loadedText, _error) = (schedules, text, null);
            Logger.SchedulesLoaded(schedules.Count, settings.SchedulesPath);
            foreach (var warning in ScheduleNameValidator.FindUnknown(schedules, FileName, settings, runsAnalyses))
                Logger.ScheduleHasUnknownName(warning);
        }
        catch (ScheduleException e)
        {
            if (e.Message != _error)
                Logger.SchedulesInvalid(e.Message);
            _error = e.Message;
        }
    }

    /// <returns>The reason for the state <c>failing</c>, or null if the algorithm may exist.</returns>
    public string? FindUnknownAlgorithm(Schedule schedule) =>
        ScheduleNameValidator.FindUnknownAlgorithm(schedule, settings, runsAnalyses);

    /// <returns>One message for each unknown algorithm or metric and each invalid query in the file.</returns>
    /// <exception cref="ScheduleException"/>
    public IReadOnlyList<string> FindUnknownNames() =>
        ScheduleNameValidator.FindUnknown(ScheduleFile.Read(settings.SchedulesPath), FileName, settings, runsAnalyses);
}
