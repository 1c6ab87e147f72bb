namespace Pipeline.Cli.Commands.Replays;

/// <summary><c>pipeline replay</c>: reprocesses events into a revision that can be compared and promoted.</summary>
static class ReplayCommands
{
    const string Path = "api/v1/ops/replays";

    public static readonly ReplayResource Resource = new(
        Path,
        ("name", "name"),
        ("revision", "revision"),
        ("state", "state"),
        ("stored", "passed"),
        ("left", "left"),
        ("seconds left", "left_s"),
        ("replaced", "replaced_at"),
        ("points", "points"),
        ("points from", "points_from"),
        ("restated from", "restated_from"),
        ("error", "error"),
        ("per second", "per_s"),
        ("longest duration (s)", "longest_duration_s"),
        ("rolled back", "is_rolled_back"),
        ("repair", "repair.transform"),
        ("repaired", "repair.changed")
    );

    /// <summary>How long <c>replay start</c> waits for a processor to accept or reject the replay.</summary>
    static readonly TimeSpan StartTimeout = TimeSpan.FromSeconds(10),
        StallWarningAfter = TimeSpan.FromMinutes(1);

    public static readonly Argument<string> Name = new("NAME")
    {
        Description = "The replay's name, as shown by replay list",
    };

    static readonly Option<string> NameOption =
            new("--name") { Description = "A name for the replay. Default: its revision" },
        From =
            new("--from")
            {
                Description =
                    "Only records written at or after this time, or from offsets such as efficiency.events/3/42. Such a replay can be compared but not promoted",
            },
        To = new("--to") { Description = "Only records written before this time or before these offsets" },
        Rate =
            new("--rate")
            {
                Description =
                    "The maximum number of records per second. Default: the replay slows down when live events need the capacity",
            },
        LongestDuration =
            new("--longest-duration-s")
            {
                Description = "The longest duration, in seconds, that the replay counts as work",
            },
        Repair =
            new("--repair")
            {
                Description = "Repair stored events with this transform: the name of a Python file, without .py",
            },
        RepairFrom = new("--repair-from") { Description = "Repair the events whose own time is this time or later" },
        RepairTo = new("--repair-to") { Description = "Repair the events whose own time is before this time" },
        RepairTenant =
            new("--repair-tenant") { Description = "Repair only this tenant's events. Default: all tenants" },
        Tolerance =
            new("--tolerance")
            {
                Description = "The relative difference up to which values count as equal, such as 0.01. Default: 0",
            },
        Html = new("--html") { Description = "Write the comparison to this file as an HTML page" };

    static readonly Option<string[]> Topic = new("--topic")
    {
        Description =
            "Only events of this topic. Repeat the option for more topics. A replay that omits a topic cannot be promoted",
    };

    static readonly Option<bool> Wait = new("--wait") { Description = "Wait until the replay has caught up" };

    /// <summary>The fields that make a replay partial.</summary>
    static readonly string[] Filters = ["from", "to", "from_offsets", "to_offsets", "topics"];

    public static Command Create() =>
        new(
            "replay",
            "Reprocesses events into a separate revision, which you can compare with the live data and promote"
        )
        {
            Subcommands =
            {
                CreateStart(),
                Resource.CreateList("Lists replays and replaced revisions with their progress"),
                CreateDiff(),
                ReplayLifecycleCommands.CreatePromote(),
                ReplayLifecycleCommands.CreateRollback(),
                ReplayLifecycleCommands.CreateDiscard(),
                JobReplayCommands.Create(),
            },
        };

    static Command CreateStart()
    {
        Option<string>[] parameters =
        [
            NameOption,
            From,
            To,
            Rate,
            LongestDuration,
            Repair,
            RepairFrom,
            RepairTo,
            RepairTenant,
        ];
        var start = new Command(
            "start",
            "Starts a replay. Example: pipeline replay start --name longer --longest-duration-s 7200 --wait"
        );
        foreach (var option in (Option[])[.. parameters, Topic, Wait, IngestApi.Url, Listing.Json])
            start.Options.Add(option);
        return start.WithApiAction(
            async (parsed, api, cancellationToken) =>
            {
                var topics = parsed.GetValue(Topic) is { Length: > 0 } t ? string.Join(',', t) : null;
                var query = parsed.ToQuery(parameters);
                var replay = await Resource.StartAsync(api, query.Append(new("topic", topics)), cancellationToken);
                replay = await WaitAsync(api, (string)replay["name"]!, parsed.GetValue(Wait), cancellationToken);
                if ((string?)replay["state"] == "running" && Array.Exists(Filters, f => replay[f] is not null))
                    Console.Error.WriteLine("pipeline: this replay is partial, so it can be compared but not promoted");
                return Resource.Show(parsed, replay);
            }
        );
    }

    /// <summary>
    /// Polls until the replay starts or <see cref="StartTimeout"/> elapses. With <paramref name="untilCaughtUp"/>,
    /// polls until it has caught up, without a timeout. Prints progress only on a terminal.
    /// </summary>
    public static async Task<JsonNode> WaitAsync(
        IngestApi api,
        string name,
        bool untilCaughtUp,
        CancellationToken cancellationToken
    )
    {
        var startedAt = TimeProvider.System.GetTimestamp();
        long? target = null;
        var (lastProgressAt, lastProgress) = (startedAt, "");
        while (true)
        {
            var replay = await api.GetWithRetryAsync($"{Path}/{name}", cancellationToken);
            ReplayResource.ShowProgress(
                replay["repair"] is { } repair && repair["version"] is null
                    ? $"repairing: {repair["checked"]} events checked, {repair["changed"]} changed"
                    : $"{Listing.Text(replay, "state")}: {Listing.Text(replay, "passed")} stored, {Listing.Text(replay, "left")} left, {Listing.Text(replay, "per_s")}/s, about {Listing.Text(replay, "left_s")} s"
            );
            if ((string?)replay["state"] is "refused" or "discarding")
                throw new CommandFailedException(
                    $"replay {name} could not be started: {Listing.Text(replay, "error")}"
                );
            if ((string?)replay["error"] is { } error)
                throw new CommandFailedException($"replay {name} is stalled: {error}");
            if ((string?)replay["state"] == "live")
                return replay;
            if ((string?)replay["state"] == "running")
            {
                // Under steady traffic, "left" may never reach 0. So wait for what was stored when the wait began.
                var (passed, left) = ((long)replay["passed"]!, (long)replay["left"]!);
                target ??= passed + left;
                if (!untilCaughtUp || left == 0 || passed >= target && (bool?)replay["is_near_live"] == true)
                    return replay;
            }
            if (!untilCaughtUp && TimeProvider.System.GetElapsedTime(startedAt) > StartTimeout)
                return replay;
            if (
                $"{replay["state"]} {replay["passed"]} {replay["repair"]?["checked"]}" is var progress
                && progress != lastProgress
            )
                (lastProgressAt, lastProgress) = (TimeProvider.System.GetTimestamp(), progress);
            else if (TimeProvider.System.GetElapsedTime(lastProgressAt) > StallWarningAfter)
            {
                Console.Error.WriteLine(
                    TerminalText.Escape(
                        $"pipeline: replay {name} has made no progress for a minute. It needs a processors host with the events-postgres role, and it does not start while an erasure is running"
                    )
                );
                lastProgressAt = TimeProvider.System.GetTimestamp();
            }
            await Task.Delay(ReplayResource.PollInterval, cancellationToken);
        }
    }

    static Command CreateDiff()
    {
        var diff = new Command(
            "diff",
            "Shows how a replay's metrics differ from the live ones. Example: pipeline replay diff longer --html diff.html"
        )
        {
            Arguments = { Name },
            Options = { Tolerance, Html, IngestApi.Url, Listing.Json },
        };
        return diff.WithApiAction(
            async (parsed, api, cancellationToken) =>
            {
                var response = await api.GetAsync(
                    $"{Resource.GetPath(parsed.GetValue(Name)!)}/diff",
                    [new("tolerance", parsed.GetValue(Tolerance))],
                    cancellationToken
                );
                if (parsed.GetValue(Html) is { } file)
                    await File.WriteAllTextAsync(file, DiffFormatter.ToHtml(response), cancellationToken);
                else if (parsed.GetValue(Listing.Json))
                    Listing.Write(response);
                else
                    Write(parsed, response);
                return CommandLine.Success;
            }
        );
    }

    static void Write(ParseResult parsed, JsonNode diff)
    {
        Console.WriteLine(TerminalText.Escape(DiffFormatter.Summarize(diff)));
        foreach (var (rows, fields) in DiffFormatter.GetTables(diff))
        {
            Console.WriteLine();
            Listing.Write(parsed, rows, [.. fields.Select(field => (DiffFormatter.ToHeading(field), field))]);
        }
    }
}
