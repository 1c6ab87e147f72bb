namespace Pipeline.Cli.Commands;

/// <summary><c>pipeline tasks</c> and <c>pipeline workers</c>: list analysis jobs and their workers.</summary>
static class AnalysisJobCommands
{
    static readonly Option<string> State =
            new("--state") { Description = "Only jobs in this state, such as submitted, queued, running or completed" },
        Algorithm = new("--algorithm") { Description = "Only jobs that use this algorithm" },
        Priority = new("--priority") { Description = "Only jobs with this priority: high, normal or low" },
        OlderThan = new("--older-than-s") { Description = "Only jobs submitted at least this many seconds ago" },
        Limit = new("--limit") { Description = "The maximum number of jobs, from 1 to 500. Default: 50" };

    public static Command Create()
    {
        var tasks = new Command("tasks", "Lists analysis jobs, newest first. Example: pipeline tasks --state running")
        {
            Options = { State, Algorithm, Priority, OlderThan, Limit, IngestApi.Url, Listing.Json },
        };
        return tasks.WithApiAction(
            async (parsed, api, cancellationToken) =>
            {
                var response = await api.GetAsync(
                    "api/v1/ops/tasks",
                    parsed.ToQuery(State, Algorithm, Priority, OlderThan, Limit),
                    cancellationToken
                );
                Listing.Write(
                    parsed,
                    response["tasks"]!.AsArray(),
                    ("submitted", "submitted_at"),
                    ("status", "status"),
                    ("algorithm", "algorithm"),
                    ("attempts", "attempts"),
                    ("error", "error_code"),
                    ("task", "task_id")
                );
                return CommandLine.Success;
            }
        );
    }

    public static Command CreateWorkers()
    {
        var workers = new Command(
            "workers",
            "Shows what each analysis engine and its Python workers are running, as JSON"
        )
        {
            Options = { IngestApi.Url, Listing.Json },
        };
        return workers.WithApiAction(
            async (parsed, api, cancellationToken) =>
            {
                Listing.Write(await api.GetAsync("api/v1/ops/workers", [], cancellationToken));
                return CommandLine.Success;
            }
        );
    }
}
