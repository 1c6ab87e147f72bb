using Pipeline.Features.Connectors.Tools;
using Pipeline.Features.Imports.Files;

namespace Pipeline.Features.Connectors.Cvat;

/// <summary>The events of a range of time. CVAT includes both bounds.</summary>
sealed record CvatExportQuery(DateTimeOffset From, DateTimeOffset To, long? ProjectId = null, long? UserId = null);

/// <summary>
/// Exports CVAT's events as CSV: starts a background job, polls it and downloads its file. Current versions start it
/// with <c>POST /api/events/export</c>, and older ones with <c>GET /api/events</c>.
/// </summary>
sealed class CvatExports(CvatApi api, TimeProvider clock)
{
    public const string FailedCode = "export_failed";

    const int AttemptsMax = 3;
    const long FileBytesMax = 4L << 30;

    /// <summary>The export may wait in CVAT's queue behind exports of datasets.</summary>
    static readonly TimeSpan WaitMax = TimeSpan.FromMinutes(30);

    static readonly TimeSpan PollDelayMin = TimeSpan.FromMilliseconds(100),
        PollDelayMax = TimeSpan.FromSeconds(5);

    bool _usesOlderApi;

    public static ToolException NoAnalytics() =>
        new(
            "analytics_disabled",
            "This CVAT can't export events. Start it with its ClickHouse and Vector services, and with "
                + "DJANGO_LOG_SERVER_HOST set to Vector's host (in the Helm chart, analytics.enabled=true)."
        );

    /// <returns>The id of the background job.</returns>
    public async Task<string> StartAsync(CvatExportQuery query, CancellationToken cancellationToken)
    {
        if (!_usesOlderApi)
        {
            var posted = await api.Http.SendAsync(
                HttpMethod.Post,
                Url("events/export", query),
                null,
                cancellationToken
            );
            if (posted.Status is not (404 or 405))
                return JobIdOf(posted, "rq_id");
        }
        var response = await api.Http.GetAsync(Url("events", query), cancellationToken);
        if (response.Status is 404 or 405 or 410)
            throw NoAnalytics();
        _usesOlderApi = true;
        return JobIdOf(response, "query_id");
    }

    static string JobIdOf(ToolResponse response, string field) =>
        response.Status == 403
            ? throw new ToolException(
                ToolException.Forbidden,
                "CVAT doesn't let this account export events (403). Use an administrator, or a maintainer of the "
                    + "organization."
            )
            : response.RequireJson().GetProperty(field).GetString()!;

    /// <returns>Null if the file is empty.</returns>
    public async Task<ImportFile?> ExportAsync(CvatExportQuery query, CancellationToken cancellationToken)
    {
        for (var attempt = 0; attempt < AttemptsMax; attempt++)
        {
            var id = await StartAsync(query, cancellationToken);
            if (await WaitAsync(query, id, cancellationToken) is not { } url)
                continue;
            ImportFile? file = null;
            var response = await api.Http.DownloadAsync(
                url,
                async (body, token) => file = await BufferAsync(body, token),
                cancellationToken
            );
            if (response.Status == 200)
                return file;
            if (file is not null)
                await file.DisposeAsync();
            // These mean that the file has expired. The older API then starts a new export, with 202.
            if (response.Status is not (202 or 400 or 404))
                throw response.ToError();
        }
        throw new ToolException(
            FailedCode,
            $"CVAT failed {AttemptsMax} times to export the events from {Text(query.From)} to {Text(query.To)}. "
                + "Check that its analytics (ClickHouse) are running, and see the log of cvat_worker_export."
        );
    }

    /// <returns>The URL of the file, or null if the job failed or was lost.</returns>
    async Task<string?> WaitAsync(CvatExportQuery query, string id, CancellationToken cancellationToken)
    {
        var (started, requestsBefore) = (clock.GetTimestamp(), api.Http.Requests);
        for (var polls = 1; clock.GetElapsedTime(started) < WaitMax; polls++)
        {
            var delay = Math.Clamp(clock.GetElapsedTime(started).Ticks, PollDelayMin.Ticks, PollDelayMax.Ticks);
            await Task.Delay(TimeSpan.FromTicks(delay), clock, cancellationToken);
            if (!_usesOlderApi)
            {
                var response = await api.Http.GetAsync($"api/requests/{Uri.EscapeDataString(id)}", cancellationToken);
                var status = response.Status == 404 ? null : response.RequireJson().GetProperty("status").GetString();
                if (status is not ("queued" or "started"))
                    return status == "finished" ? CvatApi.Field(response.Json, "result_url")?.GetString() : null;
            }
            else
            {
                var url = $"{Url("events", query)}&query_id={Uri.EscapeDataString(id)}";
                var response = await api.Http.GetAsync(url, cancellationToken);
                if (response.Status == 201)
                    return $"{url}&action=download";
                if (response.Status != 202)
                    throw response.ToError();
                // The older API reports a failed job with one 500, and the retry of that request starts it again.
                if (api.Http.Requests - requestsBefore - polls >= AttemptsMax)
                    return null;
            }
        }
        throw new ToolException(
            ToolException.TimedOut,
            $"CVAT didn't finish an export of events within {WaitMax.TotalMinutes} minutes. Check that "
                + "cvat_worker_export is running."
        );
    }

    static async Task<ImportFile?> BufferAsync(Stream body, CancellationToken cancellationToken) =>
        await ImportFile.ReadAsync(body, FileBytesMax, cancellationToken) switch
        {
            (var file, null) => file,
            (_, var problem) when problem == ImportFile.Empty => null,
            // A broken connection looks like a full disk. The download is retried.
            (_, { Status: 503 } problem) => throw new IOException(problem.Detail),
            (_, var problem) => throw Unreadable(problem),
        };

    /// <summary>The problem's text is left out, because it quotes the response.</summary>
    public static ToolException Unreadable(Problem problem) =>
        new(
            ToolException.UnexpectedResponse,
            $"CVAT's export of events isn't a CSV file that Pipeline can import ({problem.Code}). Check that no login "
                + "page is in front of /api/events."
        );

    string Url(string path, CvatExportQuery query) =>
        api.Url(
            path,
            ("from", Text(query.From)),
            ("to", Text(query.To)),
            ("project_id", query.ProjectId),
            ("user_id", query.UserId)
        );

    static string Text(DateTimeOffset time) => time.UtcDateTime.ToString("s", CultureInfo.InvariantCulture) + "Z";
}
