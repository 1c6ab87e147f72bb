namespace Pipeline.Cli.Commands.Replays;

/// <summary><c>pipeline replay requests</c>: runs past analysis jobs again and compares the results.</summary>
static class JobReplayCommands
{
    const string Path = "api/v1/ops/request-replays";

    static readonly ReplayResource Resource = new(
        Path,
        ("name", "name"),
        ("state", "state"),
        ("algorithm", "algorithm"),
        ("as", "as"),
        ("executed", "executed"),
        ("left", "left"),
        ("per second", "per_s"),
        ("seconds left", "left_s"),
        ("note", "note")
    );

    /// <summary>How long to wait for a processor to accept or reject the replay. That usually takes seconds.</summary>
    static readonly TimeSpan StartTimeout = TimeSpan.FromSeconds(15);

    static readonly Argument<string> Name = new("NAME")
    {
        Description = "The replay's name, as shown by replay requests list",
    };

    static readonly Option<string> Algorithm =
            new("--algorithm") { Description = "Only jobs that used this algorithm" },
        NewAlgorithm = new("--as") { Description = "Run the jobs with this algorithm instead" },
        From = new("--from") { Description = "Only jobs submitted at or after this time" },
        To = new("--to") { Description = "Only jobs submitted before this time" },
        Tenant = new("--tenant") { Description = "Only jobs of this tenant" },
        MaxJobs = new("--max") { Description = "The maximum number of jobs. Default: 100000" },
        Rate = new("--rate") { Description = "The maximum number of jobs per second. Default: no limit" },
        NameOption = new("--name") { Description = "A name for the replay. Default: requests- followed by a number" },
        Tolerance =
            new("--tolerance")
            {
                Description = "The relative difference up to which numbers count as equal. Default: 1e-9",
            },
        RequestId =
            new("--request") { Description = "Show only the job with this request id, with both results in full" },
        Limit = new("--limit") { Description = "The number of jobs per page, from 1 to 100. Default: 20" },
        Cursor = new("--cursor") { Description = "The cursor that the previous page printed" };

    static readonly Option<bool> Wait = new("--wait") { Description = "Wait until all jobs have finished" };

    public static Command Create() =>
        new("requests", "Runs past analysis jobs again and compares the results")
        {
            Subcommands =
            {
                CreateStart(),
                Resource.CreateList("Lists replays of analysis jobs with their progress"),
                CreateDiff(),
                CreateDiscard(),
            },
        };

    static Command CreateStart()
    {
        var start = new Command(
            "start",
            "Starts a replay of analysis jobs. Example: pipeline replay requests start --algorithm std --as std_new --from 2026-03-01T00:00:00Z --wait"
        )
        {
            Options =
            {
                Algorithm,
                NewAlgorithm,
                From,
                To,
                Tenant,
                MaxJobs,
                Rate,
                NameOption,
                Wait,
                IngestApi.Url,
                Listing.Json,
            },
        };
        return start.WithApiAction(
            async (parsed, api, cancellationToken) =>
            {
                var query = parsed.ToQuery(Algorithm, NewAlgorithm, From, To, Tenant, MaxJobs, Rate, NameOption);
                var replay = await Resource.StartAsync(api, query, cancellationToken);
                return Resource.Show(
                    parsed,
                    await WaitAsync(api, (string)replay["name"]!, parsed.GetValue(Wait), cancellationToken)
                );
            }
        );
    }

    /// <summary>
    /// Polls until the replay starts or <see cref="StartTimeout"/> elapses. With <paramref name="untilDone"/>, polls
    /// until it finishes, without a timeout.
    /// </summary>
    static async Task<JsonNode> WaitAsync(
        IngestApi api,
        string name,
        bool untilDone,
        CancellationToken cancellationToken
    )
    {
        var (startedAt, lastReason) = (TimeProvider.System.GetTimestamp(), "");
        while (true)
        {
            var replay = await api.GetWithRetryAsync($"{Path}/{name}", cancellationToken);
            var state = (string?)replay["state"];
            if (state is "refused" or "discarding")
                throw new CommandFailedException($"replay {name} could not be started: {Listing.Text(replay, "note")}");
            if (
                state == "done"
                || !untilDone && (state == "running" || TimeProvider.System.GetElapsedTime(startedAt) > StartTimeout)
            )
                return replay;
            ReplayResource.ShowProgress(
                $"{state}: {Listing.Text(replay, "executed")} executed, {Listing.Text(replay, "left")} records left, about {Listing.Text(replay, "left_s")} s"
            );
            var reason = (string?)replay["note"]
                ?? (
                    state == "requested" && TimeProvider.System.GetElapsedTime(startedAt) > StartTimeout
                        ? "no processors host with the analysis role has picked it up"
                        : ""
                );
            if (reason.Length > 0 && reason != lastReason)
                Console.Error.WriteLine($"pipeline: replay {name} is waiting: {TerminalText.Escape(reason)}");
            lastReason = reason;
            await Task.Delay(ReplayResource.PollInterval, cancellationToken);
        }
    }

    static Command CreateDiff()
    {
        var diff = new Command(
            "diff",
            "Lists the jobs whose results differ, largest difference first. Example: pipeline replay requests diff requests-1 --tolerance 0.01"
        )
        {
            Arguments = { Name },
            Options = { Tolerance, RequestId, Limit, Cursor, IngestApi.Url, Listing.Json },
        };
        return diff.WithApiAction(
            async (parsed, api, cancellationToken) =>
            {
                var response = await api.GetAsync(
                    $"{Resource.GetPath(parsed.GetValue(Name)!)}/diff",
                    parsed.ToQuery(Tolerance, Limit, Cursor).Append(new("request_id", parsed.GetValue(RequestId))),
                    cancellationToken
                );
                if (parsed.GetValue(Listing.Json))
                    Listing.Write(response);
                else
                    Write(parsed, response);
                return CommandLine.Success;
            }
        );
    }

    static void Write(ParseResult parsed, JsonNode diff)
    {
        Console.WriteLine(TerminalText.Escape(Summarize(diff)));
        // The list shows only the value that differs. With --request, it shows both results in full.
        var rows = diff["requests"]!.AsArray().Select(r => r!.DeepClone()).ToList();
        if (parsed.GetValue(RequestId) is not null)
            foreach (var run in rows.SelectMany(r => (JsonNode[])[r["before"]!, r["now"]!]))
                if (run["result"] is { } result)
                    run["value"] = result.ToJsonString();
        Listing.Write(
            parsed,
            rows,
            ("request", "request_id"),
            ("algorithm", "algorithm"),
            ("outcome", "outcome"),
            ("difference", "difference"),
            ("at", "at"),
            ("version", "before.version"),
            ("before", "before.value"),
            ("new version", "now.version"),
            ("now", "now.value")
        );
        if ((string?)diff["next_cursor"] is { } next)
            Console.WriteLine($"next page: --cursor {next}");
    }

    static string Summarize(JsonNode diff)
    {
        var (replay, counts) = (diff["replay"]!, diff["counts"]!);
        string Get(string field) => Listing.Text(counts, field);
        var times =
            Get("p50_ms_before").Length > 0
                ? string.Create(
                    CultureInfo.InvariantCulture,
                    $" Median time: {Get("p50_ms_before")} ms before, {Get("p50_ms_now")} ms now."
                )
                : "";
        return $"{Listing.Text(replay, "name")} is {Listing.Text(replay, "state")}: {Get("requests")} jobs. "
            + $"{Get("same")} have the same result, {Get("differing")} differ, {Get("failed_now")} fail now, {Get("failed_before")} failed before, "
            + $"{Get("failed_both")} failed both times, {Get("no_answer")} have no earlier result to compare with.{times}";
    }

    static Command CreateDiscard()
    {
        var discard = new Command("discard", "Stops a replay of analysis jobs and deletes its results")
        {
            Arguments = { Name },
            Options = { IngestApi.Url, Listing.Json },
        };
        return discard.WithApiAction(
            async (parsed, api, cancellationToken) =>
                Resource.Show(
                    parsed,
                    await api.DeleteAsync(Resource.GetPath(parsed.GetValue(Name)!), cancellationToken)
                )
        );
    }
}
