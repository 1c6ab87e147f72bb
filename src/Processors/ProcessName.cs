using Pipeline.Hosting;

namespace Pipeline.Processors;

/// <summary>
/// How a process calls itself where PostgreSQL notes who owns a log or executes a task: another name for each life of
/// it.
/// </summary>
static class ProcessName
{
    public static string New() => $"{ProcessContext.Current.Name}:{Guid.NewGuid():N}";
}
