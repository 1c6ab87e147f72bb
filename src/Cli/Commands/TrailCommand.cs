namespace Pipeline.Cli.Commands;

/// <summary><c>pipeline trail</c>: shows what happened to one event or to a user's events.</summary>
static class TrailCommand
{
    static readonly Argument<string> Event = new("EVENT")
    {
        Description = "An event's id, or topic/partition/offset",
        Arity = ArgumentArity.ZeroOrOne,
    };

    static readonly Option<string> User =
            new("--user-id", "--user") { Description = "Instead of EVENT: count this user's events by state" },
        Days = new("--days") { Description = "With --user: how many days to look back. Default: 7" };

    static readonly Option<string> Tenant = new("--tenant")
    {
        Description = "The tenant of the user or the event id. Default: 'default'",
    };

    public static Command Create()
    {
        var trail = new Command(
            "trail",
            "Shows what happened to one event, or to a user's events. Example: pipeline trail --user eve --days 2"
        )
        {
            Arguments = { Event },
            Options = { User, Days, Tenant, IngestApi.Url, Listing.Json },
        };
        trail.SetAction(
            (parsed, cancellationToken) =>
            {
                if (
                    (parsed.GetValue(Event) is null) == (parsed.GetValue(User) is null)
                    || (parsed.GetValue(Event) is not null && parsed.GetValue(Days) is not null)
                )
                {
                    Console.Error.WriteLine("pipeline: specify either EVENT, or --user with an optional --days");
                    return Task.FromResult(CommandLine.UsageError);
                }
                if (parsed.GetValue(User) is { } user)
                    return IngestApi.RunAsync(parsed, async api =>
                    {
                        KeyValuePair<string, string?>[] query =
                        [
                            new("user_id", user),
                            new("days", parsed.GetValue(Days)),
                            new("tenant", parsed.GetValue(Tenant)),
                        ];
                        return UserTrailListing.Write(
                            parsed,
                            await api.GetAsync("api/v1/ops/trail", query, cancellationToken)
                        );
                    });
                var parts = parsed.GetValue(Event)!.Split('/');
                if (parts.Length is not (1 or 3))
                {
                    Console.Error.WriteLine("pipeline: EVENT must be an event id or topic/partition/offset");
                    return Task.FromResult(CommandLine.UsageError);
                }
                return IngestApi.RunAsync(parsed, async api =>
                {
                    var response = await api.GetAsync(
                        $"api/v1/ops/trail/{string.Join('/', parts.Select(Uri.EscapeDataString))}",
                        parts.Length == 1 ? [new("tenant", parsed.GetValue(Tenant))] : [],
                        cancellationToken
                    );
                    if (parsed.GetValue(Listing.Json))
                    {
                        Listing.Write(response);
                        return CommandLine.Success;
                    }
                    Console.WriteLine(TerminalText.Escape(Listing.Text(response, "state")));
                    Listing.Write(
                        parsed,
                        response["steps"]!.AsArray(),
                        ("at", "at"),
                        ("step", "step"),
                        ("detail", "detail")
                    );
                    return CommandLine.Success;
                });
            }
        );
        return trail;
    }
}
