using Pipeline.Hosting.Lifetime;

namespace Pipeline.Processors;

/// <summary>
/// Creates the name that identifies this process in PostgreSQL as the owner of a partition or an analysis job. Each
/// name is unique, so a restarted process is a different owner.
/// </summary>
static class ProcessName
{
    public static string Create() => $"{ProcessContext.Current.Name}:{Guid.NewGuid():N}";
}
