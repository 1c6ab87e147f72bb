using Pipeline.Features.Imports;

namespace Pipeline.Features.Connectors.Tools;

/// <summary>What a <see cref="IToolClient"/> works with during one sync.</summary>
interface IPull
{
    /// <summary>
    /// Receives the events, names and warnings of the current page. Each commit starts a new session. The name of a
    /// user can be set at any time in a sync; it is stored as soon as the user has events.
    /// </summary>
    ImportSession Session { get; }

    /// <summary>The result of <see cref="IToolClient.ListProjectsAsync"/>. Their names are already set.</summary>
    IReadOnlyList<ToolProject> Projects { get; }

    /// <summary>Whether someone requested this sync, so that it must not put off any work.</summary>
    bool IsRequested { get; }

    /// <summary>The cursor of the last commit, or null to pull the whole history.</summary>
    T? ReadCursor<T>()
        where T : class;

    /// <summary>Waits until Kafka has the session's events, and then saves the names and the cursor.</summary>
    /// <param name="cursor">It is stored as JSON, so later releases must be able to read it.</param>
    Task CommitAsync<T>(T cursor, PullProgress? progress, CancellationToken cancellationToken)
        where T : class;
}

/// <param name="Unit">A plural noun, such as <c>tasks</c> or <c>days</c>.</param>
sealed record PullProgress(long Done, long Total, string Unit);
