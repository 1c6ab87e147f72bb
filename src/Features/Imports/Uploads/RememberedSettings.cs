using System.Security.Cryptography;
using System.Text.Json;
using Pipeline.Contracts.Events;
using Pipeline.Features.Imports.Files;
using Pipeline.Features.Imports.Labels.Spreadsheets;
using Pipeline.Features.Imports.Spreadsheets;
using Pipeline.Features.Imports.Workbooks;

namespace Pipeline.Features.Imports.Uploads;

/// <summary>The parameters with which a lead imports a table. They are stored with the upload.</summary>
sealed record ChosenSettings(Guid FileDigest, Dictionary<string, string> Parameters)
{
    /// <summary>SQL for the column <c>settings</c> without the parameters that may name people.</summary>
    public const string WithoutPeople = "settings - 'default_user_id' - 'user_columns' - 'sheet' - 'sheets'";

    /// <summary>A digest of the names and headers of a workbook's sheets. It is stored next to <c>sheet</c>.</summary>
    public string? Sheets { get; private init; }

    public static async Task<ChosenSettings> OfAsync(
        ImportFile file,
        IQueryCollection query,
        CancellationToken cancellationToken
    )
    {
        await using var bytes = file.OpenBytes();
        var digest = await SHA256.HashDataAsync(bytes, cancellationToken);
        var parameters =
            from parameter in query
            let name = parameter.Key.ToLowerInvariant()
            where name is "source" or "encoding" || !ImportQuery.Has(name)
            // PostgreSQL can't store a null character.
            select (name, $"{parameter.Value[0]}".Replace('\0', ' '));
        var settings = new ChosenSettings(new Guid(digest.AsSpan(0, 16)), parameters.ToDictionary());
        if (file.Workbook is not { Sheets.Count: > 1 } workbook)
            return settings;
        // A sheet that had only its header last time is as new as one that didn't exist.
        var contents = await SheetImport.SurveyAsync(workbook, new TableMapping(), cancellationToken);
        var sheets = $"{DigestOf([.. contents.Select(c => $"{c.Sheet.Name}\n{c.Header}\n{c.HasWork}")])}";
        if (settings.Parameters.ContainsKey("sheet"))
            settings.Parameters["sheets"] = sheets;
        return settings with { Sheets = sheets };
    }

    public static Guid? DigestOf(IReadOnlyList<string>? header) =>
        header is null ? null : EventIdentity.OfSource("header", JsonSerializer.Serialize(header));
}

/// <summary>Finds what a lead chose for the same file or header. It is only offered, and never applied.</summary>
sealed class RememberedSettings(NpgsqlDataSource database)
{
    /// <summary>
    /// The parameters that also fit the next file with the same header. Reusing a file's month or person would put the
    /// next file's work in the wrong place.
    /// </summary>
    static readonly HashSet<string> OfHeader =
    [
        .. TableFields.All.Select(field => field.Parameter()),
        .. LabelColumns.Parameters,
        .. "time_zone,date_order,duration_unit,decimal_sign,default_count,header_row,total_rows,as_table".Split(','),
        .. "labels_only,label_separator,no_label,person_in_name,skip_answers".Split(','),
    ];

    /// <summary>An undone import isn't used, because it may have been undone for its settings.</summary>
    static readonly string Select = $"""
        SELECT settings::text, is_same FROM control.imports i,
            LATERAL (SELECT file_digest = $2
                AND (coalesce(settings->>'sheet', '') = $4::text) IS NOT FALSE AS is_same) f
        WHERE tenant = $1 AND (is_same OR header_digest = $3 AND settings <> jsonb_build_object())
            AND {UploadSql.Remains("i.import_id")}
        ORDER BY is_same DESC, received_at DESC LIMIT 1
        """;

    static readonly string SelectEncoding = $"""
        SELECT settings->>'encoding' FROM control.imports i
        WHERE tenant = $1 AND settings->>'encoding' !~* '^$|utf.?8' AND {UploadSql.Remains("i.import_id")}
        ORDER BY received_at DESC LIMIT 1
        """;

    /// <returns>Null if nothing is remembered, or if PostgreSQL is unavailable.</returns>
    public async Task<Dictionary<string, string>?> FindAsync(
        string tenant,
        ChosenSettings request,
        IReadOnlyList<string> header,
        CancellationToken cancellationToken
    )
    {
        try
        {
            var (json, isSameFile) = await database
                .Command(
                    Select,
                    tenant,
                    request.FileDigest,
                    ChosenSettings.DigestOf(header),
                    request.Parameters.GetValueOrDefault("sheet")
                )
                .FirstOrDefaultAsync<(string?, bool)>(cancellationToken);
            var stored = JsonSerializer.Deserialize<Dictionary<string, string>>(json ?? "{}")!;
            var hasSameSheets = stored.Remove("sheets", out var sheets) && sheets == request.Sheets;
            var settings = stored
                .Where(s => isSameFile || OfHeader.Contains(s.Key) || (s.Key == "sheet" && hasSameSheets))
                // The file may be valid UTF-8. AddEncodingAsync offers the encoding for one that isn't.
                .Where(setting => setting.Key != "encoding")
                .ToDictionary();
            return settings.Count > 0 ? settings : null;
        }
        catch (Exception e) when (StoreErrors.TryLog(e))
        {
            return null;
        }
    }

    /// <summary>Offers the encoding that the team last chose, for a file that isn't UTF-8.</summary>
    /// <param name="problem">Why a file that was sent without <c>encoding</c> can't be read.</param>
    public async Task<Problem> AddEncodingAsync(Problem problem, string tenant, CancellationToken cancellationToken)
    {
        // An error with choices isn't about invalid UTF-8.
        if (problem is not { Parameter: "encoding", Extensions: [] })
            return problem;
        try
        {
            var select = database.Command(SelectEncoding, tenant);
            if (await select.FirstOrDefaultAsync<string?>(cancellationToken) is not { } name)
                return problem;
            var settings = new Dictionary<string, string> { ["encoding"] = name };
            return problem with { Extensions = [("remembered_settings", settings)] };
        }
        catch (Exception e) when (StoreErrors.TryLog(e))
        {
            return problem;
        }
    }
}
