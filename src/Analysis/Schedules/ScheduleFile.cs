using Pipeline.Hosting.Yaml;

namespace Pipeline.Analysis.Schedules;

/// <summary>A schedule file is invalid. The message names the line.</summary>
sealed class ScheduleException(string file, long line, string problem)
    : Exception($"{file}{(line > 0 ? $", line {line}" : "")}: {problem}")
{
    /// <summary>The message without the file and the line.</summary>
    public string Problem => problem;
}

/// <summary>Reads schedules from a YAML list.</summary>
static class ScheduleFile
{
    /// <returns>The error message, or null if the file is valid.</returns>
    public static string? Validate(string path)
    {
        try
        {
            Read(path);
            return null;
        }
        catch (ScheduleException e)
        {
            return e.Message;
        }
    }

    /// <exception cref="ScheduleException"/>
    public static IReadOnlyList<Schedule> Read(string path) => Parse(ReadText(path), Path.GetFileName(path));

    /// <exception cref="ScheduleException"/>
    public static string ReadText(string path)
    {
        try
        {
            return File.ReadAllText(path);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or ArgumentException)
        {
            throw new ScheduleException(Path.GetFileName(path), 0, e.Message);
        }
    }

    /// <param name="file">The file's name, for the messages.</param>
    /// <exception cref="ScheduleException"/>
    public static IReadOnlyList<Schedule> Parse(string text, string file)
    {
        if (ParseYaml(text, file) is not { } root)
            return [];
        var list = root.Items ?? throw new ScheduleException(file, 1, "the file must contain a list of schedules.");
        var schedules = list.ConvertAll(node => ScheduleEntry.Read(file, node));
        return schedules.CountBy(s => s.Name).FirstOrDefault(n => n.Value > 1) is { Key: { } duplicate }
            ? throw new ScheduleException(file, 1, $"two schedules are named {duplicate}. Names must be unique.")
            : schedules;
    }

    /// <returns>The first document, if there is one.</returns>
    /// <exception cref="ScheduleException"/>
    public static Node? ParseYaml(string text, string file) =>
        YamlTree
            .Parse(text, 2 * AnalysisLimits.DepthMax, maxSize: 16 << 20, (line, _, problem) =>
                throw new ScheduleException(file, line, problem)
            )
            ?.FirstOrDefault();
}
