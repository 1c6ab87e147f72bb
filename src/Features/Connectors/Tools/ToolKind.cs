using Pipeline.Features.Imports;

namespace Pipeline.Features.Connectors.Tools;

/// <summary>A tool that Pipeline can pull from.</summary>
/// <param name="Name">The <see cref="IImporter.Name"/> of the tool's importer.</param>
/// <param name="Title">The tool's name in messages.</param>
/// <param name="TokenHelp">What the token is and where to get it, in full sentences.</param>
/// <param name="Interval">The default time between polls.</param>
sealed record ToolKind(
    string Name,
    string Title,
    string TokenHelp,
    TimeSpan Interval,
    Func<ToolConnection, IToolClient> CreateClient
)
{
    /// <summary>The API, the settings and the subcommands of <c>pipeline connect</c> are built from this list.</summary>
    public static readonly IReadOnlyList<ToolKind> All =
    [
        Features.Connectors.LabelStudio.LabelStudioClient.Kind,
        Features.Connectors.Cvat.CvatClient.Kind,
    ];

    /// <summary>Whether the tool has the option <see cref="ToolConnection.Organization"/>.</summary>
    public bool HasOrganizations { get; init; }

    public static ToolKind? Find(string? name) => All.FirstOrDefault(k => k.Name == name);
}

/// <summary>What a client needs to reach its tool. It isn't a record, whose text would contain the token.</summary>
sealed class ToolConnection
{
    public required ToolHttp Http { get; init; }

    /// <summary>One line without surrounding spaces.</summary>
    public required string Token { get; init; }

    /// <summary>The ids of the selected projects. Empty for all.</summary>
    public IReadOnlyList<long> Projects { get; init; } = [];

    public string? Organization { get; init; }

    public TimeProvider Clock { get; init; } = TimeProvider.System;
}
