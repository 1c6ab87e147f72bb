namespace Pipeline.Cli.Commands;

/// <summary><c>pipeline schedules run</c>: previews a run of a scheduled analysis.</summary>
static class ScheduleCommands
{
    static readonly Argument<string> Name = new("name") { Description = "The schedule's name" };

    static readonly Option<string> At =
            new("--at")
            {
                Description =
                    "The due time, such as 2026-03-02T04:00:00Z, or a date in the schedule's time zone. Default: now",
            },
        Project = new("--project-id") { Description = "Only the jobs of this project" };

    public static Command Create()
    {
        var run = new Command(
            "run",
            "Previews a run. Nothing is stored, and no alert is sent. Example: pipeline schedules run unusual-days --at 2026-03-02"
        )
        {
            Arguments = { Name },
            Options = { At, Project, IngestApi.Tenant, IngestApi.Url, Listing.Json },
        };
        return new Command("schedules", "Previews scheduled analyses") { run.WithApiAction(RunAsync) };
    }

    static async Task<int> RunAsync(ParseResult parsed, IngestApi api, CancellationToken cancellationToken)
    {
        await api.SelectTenantAsync(parsed, cancellationToken);
        var path = $"api/v1/schedules/{Uri.EscapeDataString(parsed.GetRequiredValue(Name))}/preview";
        var preview = await api.PostAsync(
            path,
            parsed.ToQuery(At, Project).Where(p => p.Value is not null),
            cancellationToken
        );
        if (parsed.GetValue(Listing.Json))
            Listing.Write(preview);
        else
            foreach (var line in Describe(preview))
                Console.WriteLine(TerminalText.Escape(line));
        return
            (string?)preview["state"] == "failing"
            || preview["jobs"]!.AsArray().Any(job => job!["response"]!["error"] is not null)
            ? CommandLine.Failure
            : CommandLine.Success;
    }

    static IEnumerable<string> Describe(JsonNode preview)
    {
        var (jobs, total) = (preview["jobs"]!.AsArray(), (int)preview["total_jobs"]!);
        yield return $"{preview["metric"]} from {preview["from"]} to {preview["to"]}. Nothing was stored.";
        foreach (var job in jobs)
        {
            var response = job!["response"]!;
            yield return (job["project_id"] is { } project ? $"Project {project}" : "All projects")
                + (job["user_id"] is { } user ? $", user {user}" : "")
                + (job["group"] is { } group ? $", {group}" : "");
            foreach (var warning in response["metadata"]?["warnings"]?.AsArray() ?? [])
                yield return $"  Warning: {warning!["message"]}";
            foreach (var line in ((string?)response["output"])?.TrimEnd('\n').Split('\n') ?? [])
                yield return $"  Output: {line}";
            if ((response["metadata"]?["index_dates"] ?? response["metadata"]?["index_rows"]) is JsonArray times)
                yield return $"  Anomalies: {(times.Count == 0 ? "none" : string.Join(", ", times))}";
            yield return response["error"] is { } error
                ? $"  Error: {error["message"]} ({error["code"]})"
                : $"  Result: {response["result"]!.ToJsonString()}";
        }
        if (total > jobs.Count)
            yield return $"These are the first {jobs.Count} of {total} jobs. Use --project-id to see another project.";
        if (preview["state"] is { } state)
            yield return $"State: {state}. {preview["reason"]}";
    }
}
