using Microsoft.Extensions.Primitives;
using Pipeline.Features.Imports.Files;

namespace Pipeline.Features.Imports;

/// <summary>
/// Converts the format of one tool into events. An importer only parses: it knows nothing about HTTP, Kafka or
/// PostgreSQL. One instance serves all imports, so it must not keep state. Register it in <see
/// cref="ImporterCatalog"/>.
/// </summary>
interface IImporter
{
    /// <summary>
    /// The lowercase name in <c>POST /api/v1/sources/NAME</c> and <c>pipeline import --from NAME</c>. It is also the
    /// default source name, which is part of every event id, so it can never change.
    /// </summary>
    string Name { get; }

    /// <summary>The summary of the endpoint in OpenAPI.</summary>
    string Summary { get; }

    /// <summary>
    /// Whether the tool sends webhooks that it never retries. Their requests are read to the end even if the tool
    /// disconnects. See also <see cref="ImportSession.IsWebhook"/>.
    /// </summary>
    bool ReceivesWebhooks => false;

    /// <summary>Whether it adds labels to <see cref="ImportSession.Labels"/> if they are on for the source.</summary>
    bool CanReadLabels => false;

    /// <summary>
    /// Recognizes this tool's files, so that users don't have to name the tool. It must not match an ordinary table.
    /// </summary>
    /// <returns>The name of the format for the report, such as "Label Studio CSV export", or null.</returns>
    string? Recognize(FileHead head) => null;

    /// <summary>Adds each item of the file to the session, or rejects or ignores the item there.</summary>
    /// <returns>Null, or why the file as a whole can't be read.</returns>
    Task<Problem?> ReadAsync(ImportFile file, ImportSession session, CancellationToken cancellationToken);
}

/// <summary>An importer that has parameters of its own, in addition to those of <see cref="ImportQuery"/>.</summary>
interface IConfigurableImporter : IImporter
{
    /// <summary>Creates the importer for one import. It must reject unknown parameters.</summary>
    /// <returns>Null, or the first invalid parameter.</returns>
    Problem? Configure(IEnumerable<KeyValuePair<string, StringValues>> parameters, out IImporter configured);
}
