using Pipeline.Features.Imports.Files;

namespace Pipeline.Features.Imports;

/// <summary>The query parameters that every importer accepts.</summary>
sealed class ImportQuery
{
    public const int SourceCharactersMax = 40;

    [FromQuery(Name = "source")]
    [Description(
        "A name for this installation of the tool, if you have several. Label Studio and CVAT ids of users and "
            + "projects get it as a prefix. Default: the name of the tool."
    )]
    public string? Source { get; init; }

    [FromQuery(Name = "dry_run")]
    [Description("If true, reports what would be accepted and rejected, and stores nothing.")]
    public string? DryRun { get; init; }

    [FromQuery(Name = "encoding")]
    [Description(
        $"The encoding of a text file without a byte order mark, such as {EncodingNames.Examples}. Default: utf-8."
    )]
    public string? Encoding { get; init; }

    [FromQuery(Name = "file_name"), Description("The name of the file, for the list of imports.")]
    public string? FileName { get; init; }

    [FromQuery(Name = "replace")]
    [Description("The ids of the imports that this file replaces, with commas between them. Needs the scope team.")]
    public string? Replace { get; init; }

    [FromQuery(Name = "keep_both")]
    [Description(
        "If true, a table's rows count beside the stored rows that they conflict with. Not for a producer's key."
    )]
    public string? KeepBoth { get; init; }

    /// <summary>Authentication reads it. It is declared here so that it is documented and not rejected.</summary>
    [FromQuery(Name = "api_key"), Description("A producer API key, for tools that can't send headers.")]
    public string? ApiKey { get; init; }

    public static bool Has(string parameter) =>
        parameter.ToLowerInvariant()
            is "source"
                or "dry_run"
                or "encoding"
                or "file_name"
                or "replace"
                or "keep_both"
                or "api_key";

    public bool IsDryRun() => DryRun?.ToLowerInvariant() is "" or "true" or "1";

    public bool KeepsBoth() => KeepBoth?.ToLowerInvariant() is "" or "true" or "1";

    /// <summary>Call <see cref="Validate"/> first.</summary>
    public Guid[] ReplacedIds() => [.. (Replace?.Split(',') ?? []).Select(Guid.Parse).Distinct()];

    /// <returns>Null if the parameter is missing or invalid.</returns>
    public System.Text.Encoding? FindEncoding() => string.IsNullOrEmpty(Encoding) ? null : EncodingNames.Find(Encoding);

    /// <param name="tool">The default source name.</param>
    public string SourceOr(string tool) => string.IsNullOrEmpty(Source) ? tool : Source;

    /// <param name="tool">The default source name.</param>
    public Problem? Validate(string tool, out bool isDryRun)
    {
        var source = SourceOr(tool);
        var dryRun = DryRun?.ToLowerInvariant();
        isDryRun = IsDryRun();
        if (source.Length > SourceCharactersMax || !source.All(c => char.IsAsciiLetterOrDigit(c) || "-_.".Contains(c)))
            return Problem.InvalidParameter(
                "source",
                $"must be 1 to {SourceCharactersMax} letters, digits, hyphens, dots or underscores, "
                    + $"such as {tool}-berlin."
            );
        if (!string.IsNullOrEmpty(Encoding) && FindEncoding() is null)
            return Problem.InvalidParameter("encoding", $"must name an encoding, such as {EncodingNames.Examples}.");
        if (Replace?.Split(',').All(id => Guid.TryParse(id, out _)) == false)
            return Problem.InvalidParameter("replace", "must be the ids of imports, with commas between them.");
        if (!KeepsBoth() && KeepBoth?.ToLowerInvariant() is not (null or "false" or "0"))
            return Problem.InvalidParameter("keep_both", "must be true or false.");
        return isDryRun || dryRun is null or "false" or "0"
            ? null
            : Problem.InvalidParameter("dry_run", "must be true or false.");
    }
}
