using Microsoft.Net.Http.Headers;

namespace Pipeline.Hosting.Http;

/// <summary>Determines from the Content-Type whether a batch is JSON or NDJSON.</summary>
static class BatchContentTypes
{
    const string Expected =
        "Send UTF-8 with Content-Type: application/json (or text/plain) for a batch, or application/x-ndjson "
        + "for one event per line.";

    static readonly string[] NdjsonTypes =
    [
        "application/x-ndjson",
        "application/ndjson",
        "application/jsonl",
        "application/x-jsonlines",
        "application/jsonlines",
    ];
    static readonly string[] JsonTypes = ["application/json", "text/json", "text/plain", "application/octet-stream"];
    static readonly string[] Charsets = ["utf-8", "utf8", "us-ascii", "ascii"];

    public static Problem? Read(string? contentType, out bool isNdjson)
    {
        isNdjson = false;
        // sendBeacon sends no Content-Type for a Blob without a type.
        if (string.IsNullOrWhiteSpace(contentType))
            return null;
        if (!MediaTypeHeaderValue.TryParse(contentType, out var type))
            return Unsupported($"{Contracts.NearNames.Shown(contentType)} is not a valid media type. {Expected}");
        var (name, charset) = ($"{type.MediaType}", $"{type.Charset}".Trim('"'));
        isNdjson = NdjsonTypes.Contains(name, StringComparer.OrdinalIgnoreCase);
        if (!isNdjson && !JsonTypes.Contains(name, StringComparer.OrdinalIgnoreCase))
            return Unsupported(
                name.Equals("application/x-www-form-urlencoded", StringComparison.OrdinalIgnoreCase)
                    ? $"{name} is curl's default Content-Type and is not supported. {Expected} With curl, use -H "
                        + "'Content-Type: application/json' -d @batch.json. For NDJSON, use --data-binary instead of "
                        + "-d."
                    : $"{Contracts.NearNames.Shown(name)} is not supported. {Expected}"
            );
        return charset.Length == 0 || Charsets.Contains(charset, StringComparer.OrdinalIgnoreCase)
            ? null
            : Unsupported($"The charset {Contracts.NearNames.Shown(charset)} is not supported. {Expected}");
    }

    static Problem Unsupported(string detail) => new(415, "unsupported_media_type", detail);
}
