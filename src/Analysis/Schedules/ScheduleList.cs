namespace Pipeline.Analysis.Schedules;

/// <summary>The section <c>schedules</c> of <c>/health</c>.</summary>
/// <param name="Names">The schedules in use.</param>
/// <param name="Error">Why the file's current content isn't in use, or null if it is.</param>
sealed record ScheduleListState(string File, IReadOnlyList<string> Names, string? Error);

/// <summary>The schedules of this process, from the last valid content of the schedules file.</summary>
/// <param name="runsAnalyses">Whether this process also has an engine.</param>
sealed class ScheduleList(AnalysisSettings settings, bool runsAnalyses, ILogger<ScheduleList> log)
{
    string? _loadedText,
        _error;

    /// <summary>A reload replaces the dictionary, so other threads can keep using the one that they have read.</summary>
    public Dictionary<string, Schedule> ByName { get; private set; } = [];

    public ScheduleListState State => new(settings.SchedulesPath, [.. ByName.Keys], _error);

    string FileName => Path.GetFileName(settings.SchedulesPath);

    /// <summary>Compares the file's content, because its timestamp may not change when a link is replaced.</summary>
    public void Reload()
    {
        try
        {
            var text = ScheduleFile.ReadText(settings.SchedulesPath);
            if (text == _loadedText && _error is null)
                return;
            var schedules = ScheduleFile.Parse(text, FileName);
            (ByName, _loadedText, _error) = (schedules.ToDictionary(s => s.Name), text, null);
            log.SchedulesLoaded(schedules.Count, settings.SchedulesPath);
            foreach (var warning in ScheduleNameValidator.FindUnknown(schedules, FileName, settings, runsAnalyses))
                log.ScheduleHasUnknownName(warning);
        }
        catch (ScheduleException e)
        {
            if (e.Message != _error)
                log.SchedulesInvalid(e.Message);
            _error = e.Message;
        }
    }

    /// <returns>One message for each unknown algorithm or metric in the file.</returns>
    /// <exception cref="ScheduleException"/>
    public IReadOnlyList<string> FindUnknownNames() =>
        ScheduleNameValidator.FindUnknown(ScheduleFile.Read(settings.SchedulesPath), FileName, settings, runsAnalyses);
}
