using Microsoft.Extensions.Options;
using Pipeline.Analysis.Native;
using Pipeline.Analysis.Python;
using Pipeline.Analysis.Schedules.Running;

namespace Pipeline.Analysis.Schedules;

/// <summary>
/// Finds schedules that would fail on every run because of an unknown algorithm or metric, or an invalid query. The
/// host still starts, because an algorithm's file may be added later, and the other schedules must run.
/// </summary>
static class ScheduleNameValidator
{
    /// <returns>The reason for the state <c>failing</c>, or null if the algorithm may exist.</returns>
    public static string? FindUnknownAlgorithm(Schedule schedule, AnalysisSettings settings, bool runsAnalyses) =>
        FindUnknown([schedule], schedule.Name, settings, runsAnalyses) is []
            ? null
            : $"There is no algorithm {NearNames.Shown(schedule.Algorithm)}. GET algorithms lists them.";

    /// <summary>
    /// Returns the errors for <c>--validate</c>. There are none if this process has no schedules, or if the file or the
    /// settings are invalid, which is reported elsewhere.
    /// </summary>
    public static IEnumerable<string> GetErrors(IServiceProvider services)
    {
        try
        {
            return services
                .GetService<ScheduleList>()
                ?.FindUnknownNames()
                .Select(f => $"{AnalysisSettings.Section}:{nameof(AnalysisSettings.SchedulesFile)}: {f}")
                ?? [];
        }
        catch (Exception e) when (e is OptionsValidationException or ScheduleException or InvalidOperationException)
        {
            return [];
        }
    }

    /// <param name="file">The file's name, for the messages.</param>
    /// <param name="runsAnalyses">
    /// Whether this process runs analyses. If not, another process may have the algorithm, so only a name that is close
    /// to a known one is reported.
    /// </param>
    public static IReadOnlyList<string> FindUnknown(
        IReadOnlyList<Schedule> schedules,
        string file,
        AnalysisSettings settings,
        bool runsAnalyses
    )
    {
        var (python, warnings) = (new AlgorithmFiles(settings).GuessNames(), new List<string>());
        List<string> algorithms = [.. NativeAlgorithms.ByName.Keys, .. python];
        foreach (var schedule in schedules.Where(s => s.Fault is not null))
            warnings.Add($"{file}, line {schedule.Lines.Metric}, {schedule.Name}: {schedule.Fault}");
        foreach (var schedule in schedules.Where(s => s.Input.SilentFor is null))
        {
            // Skip the algorithm check if no Python files were found, because the list of names is then incomplete.
            if (
                python.Count > 0
                && !algorithms.Contains(schedule.Algorithm)
                && (runsAnalyses || NearNames.Like(schedule.Algorithm, algorithms).Count > 0)
            )
                warnings.Add(FormatWarning(schedule.Lines.Algorithm, "algorithm", schedule.Algorithm, algorithms));
            if (schedule.Input.Event is null && !StoredInputs.MetricNames.Contains(schedule.Input.Metric))
                warnings.Add(
                    FormatWarning(schedule.Lines.Metric, "metric", schedule.Input.Metric, StoredInputs.MetricNames)
                );

            string FormatWarning(long line, string kind, string name, IEnumerable<string> known) =>
                $"{file}, line {line}, {schedule.Name}: unknown {kind} {NearNames.Shown(name)}. Did you mean {NearNames.Of(name, known).First()}?";
        }
        return warnings;
    }
}
