using System.Text.Json.Serialization;

namespace Pipeline.Operations.Health;

/// <summary>The response of <c>/health/servers</c>.</summary>
sealed record ServerList([property: JsonRequired] IReadOnlyList<ServerState> Servers);

/// <summary>A server's version, disk usage and problems. Values that the server doesn't report are null.</summary>
/// <param name="Server">The dependency's name in <c>/health</c>.</param>
/// <param name="VersionMin">The oldest supported version.</param>
/// <param name="DataBytes">The size of Pipeline's database.</param>
/// <param name="FreeBytes">The free space on the server's data disk.</param>
/// <param name="FreeBytesMin">The free space below which the server stops accepting writes.</param>
/// <param name="Problem">The error that occurred while the state was read, if any.</param>
sealed record ServerState(
    string Server,
    string? Address,
    string? Version = null,
    string? VersionMin = null,
    long? DataBytes = null,
    long? FreeBytes = null,
    long? TotalBytes = null,
    long? FreeBytesMin = null,
    string? Problem = null,
    IReadOnlyList<SettingProblem>? Settings = null
);

/// <summary>A problem with a server's settings or data that only an operator can fix.</summary>
/// <param name="IsNote">True if it may be deliberate. <c>pipeline doctor</c> then shows it but doesn't fail.</param>
sealed record SettingProblem(string Problem, string Fix, bool IsNote = false);
