using System.CommandLine;
using System.Text.Json.Nodes;
using Pipeline.Cli.Api;

namespace Pipeline.Cli.Commands;

/// <summary><c>pipeline tasks</c> and <c>pipeline workers</c>: list analysis jobs and their workers.</summary>
static class TaskCommands
{
    static readonly Option<string> State =
            new("--state") { Description = "Only jobs in this state, such as submitted, queued, running or completed" },
        Algorithm = new("--algorithm") { Description = "Only jobs that use this algorithm" },
        Priority = new("--priority") { Description = "Only jobs with this priority: high, normal or low" },
        OlderThan = new("--older-than-s") { Description = "Only jobs submitted at least this many seconds ago" },
        Limit = new("--limit") { Description = "The maximum number of jobs, from 1 to 500. Default: 50" };

    public static Command Make()
    {
        var tasks = new Command("tasks", "Lists analysis jobs, newest first. Example: pipeline tasks --state running")
        {
            Options = { State, Algorithm, Priority, OlderThan, Limit, IngestApi.Url, Listing.Json },
        };
        tasks.SetAction((parsed, stop) => IngestApi.AskAsync(parsed, async api =>
                {
                    var answer = await api.GetAsync(
                        "api/v1/ops/tasks",
                        ((Option<string>[])[State, Algorithm, Priority, OlderThan, Limit]).Select(o => new KeyValuePair<
                            string,
                            string?
                        >(o.Name.TrimStart('-').Replace('-', '_'), parsed.GetValue(o))),
                        stop
                    );
                    Listing.Write(
                        parsed,
                        answer["tasks"]!.AsArray(),
                        ("submitted", "submitted_at"),
                        ("status", "status"),
                        ("algorithm", "algorithm"),
                        ("attempts", "attempts"),
                        ("error", "error_code"),
                        ("task", "task_id")
                    );
                    return CommandLine.Done;
                }));
        return tasks;
    }

    public static Command MakeWorkers()
    {
        var workers = new Command(
            "workers",
            "Shows what each analysis engine and its Python workers are running, as JSON"
        )
        {
            Options = { IngestApi.Url, Listing.Json },
        };
        workers.SetAction((parsed, stop) => IngestApi.AskAsync(parsed, async api =>
                {
                    Listing.Write(await api.GetAsync("api/v1/ops/workers", [], stop));
                    return CommandLine.Done;
                }));
        return workers;
    }
}
