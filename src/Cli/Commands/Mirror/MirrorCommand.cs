using Pipeline.Hosting.Http;

namespace Pipeline.Cli.Commands.Mirror;

/// <summary><c>pipeline mirror</c>: keeps a folder of Parquet files equal to a tenant's stored events.</summary>
static class MirrorCommand
{
    /// <summary>A response or a file that lacks a field must not be read as having no days.</summary>
    public static readonly JsonSerializerOptions Strict = new(ApiJson.Options)
    {
        RespectNullableAnnotations = true,
        RespectRequiredConstructorParameters = true,
    };

    static readonly Argument<string> Folder = new("FOLDER") { Description = "It is created if it doesn't exist" };

    public static Command Create() =>
        new Command(
            "mirror",
            "Copies the stored events to Parquet files, one for each day, and rewrites the days that have changed. Example: pipeline mirror events"
        )
        {
            Arguments = { Folder },
            Options = { IngestApi.Tenant, IngestApi.Url, Listing.Json },
        }.WithApiAction(RunAsync);

    static async Task<int> RunAsync(ParseResult parsed, IngestApi api, CancellationToken cancellationToken)
    {
        await api.SelectTenantAsync(parsed, cancellationToken);
        var report = await new MirrorRun(api).RunAsync(parsed.GetValue(Folder)!, cancellationToken);
        foreach (var day in report.Outdated)
            Console.Error.WriteLine(
                $"pipeline: {day:O} has expired, but PostgreSQL has other events for it than its file. To copy those instead, move the file away."
            );
        if (parsed.GetValue(Listing.Json))
        {
            Listing.Write(JsonSerializer.SerializeToNode(report, ApiJson.Options)!);
            return CommandLine.Success;
        }
        var (events, bytes) = (report.Written.Sum(day => day.Events), report.Written.Sum(day => day.Bytes));
        Console.WriteLine(
            string.Create(
                CultureInfo.InvariantCulture,
                $"Days: {report.Written.Count} written ({events:N0} events, {bytes / 1e6:0.0} MB), {report.Removed.Count} removed, {report.Unchanged} unchanged. People: {(report.IsPeopleWritten ? "written" : "unchanged")}."
            )
        );
        if (report.ExpiredBefore is { } before)
            Console.WriteLine(
                $"The days before {before:O} have expired. Their files stay as they are, even after an erasure."
            );
        return CommandLine.Success;
    }
}
