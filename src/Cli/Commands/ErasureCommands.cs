namespace Pipeline.Cli.Commands;

/// <summary><c>pipeline erasure</c>: erases a user and shows the receipt.</summary>
static class ErasureCommands
{
    static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(1);

    static readonly Argument<string> User = new("USER") { Description = "The user's id" };

    static readonly Argument<Guid> Id = new("ID") { Description = "The id that erasure start printed" };

    static readonly Option<string> From = new("--from")
    {
        Description = "Only events from this time on: RFC 3339, a multiple of 15 minutes",
    };

    static readonly Option<string> To = new("--to") { Description = "Only events before this time" };

    static readonly Option<bool> Wait = new("--wait") { Description = "Wait until the erasure is complete" },
        Yes = new("--yes") { Description = "Do not ask for confirmation, even if the user has unpaid hours" };

    public static Command Create()
    {
        var start = new Command("start", "Erases a user's events. Example: pipeline erasure start eve --wait")
        {
            Arguments = { User },
            Options = { From, To, IngestApi.Tenant, Wait, Yes, IngestApi.Url, Listing.Json },
        };
        start.SetAction(StartAsync);
        var show = new Command("show", "Shows the receipt of an erasure")
        {
            Arguments = { Id },
            Options = { Wait, IngestApi.Url, Listing.Json },
        };
        show.SetAction((parsed, cancellationToken) => IngestApi.RunAsync(parsed, async api =>
                {
                    var receipt = await api.GetAsync(GetPath($"{parsed.GetValue(Id)}"), [], cancellationToken);
                    return await ShowAsync(parsed, api, receipt, cancellationToken);
                }));
        return new Command("erasure", "Erases a user from every store") { Subcommands = { start, show } };
    }

    static string GetPath(string id) => $"api/v1/erasures/{id}";

    static async Task<int> StartAsync(ParseResult parsed, CancellationToken cancellationToken)
    {
        var user = parsed.GetValue(User)!;
        // These would change the URL's path instead of naming a user.
        if (user is "" or "." or "..")
        {
            Console.Error.WriteLine($"pipeline: \"{user}\" cannot be used as a user id");
            return CommandLine.UsageError;
        }
        KeyValuePair<string, string?>[] range = [new("from", parsed.GetValue(From)), new("to", parsed.GetValue(To))];
        var target = $"{Uri.EscapeDataString(user)}{QueryString.Create(range.Where(p => p.Value is not null))}";
        return await IngestApi.RunAsync(parsed, async api =>
        {
            await api.SelectTenantAsync(parsed, cancellationToken);
            if (await ConfirmAsync(api, target, parsed.GetValue(Yes), cancellationToken) is { } exitCode)
                return exitCode;
            var receipt = await api.DeleteAsync($"api/v1/events/events/{target}", cancellationToken);
            return await ShowAsync(parsed, api, receipt, cancellationToken);
        });
    }

    /// <returns>Null if the erasure is confirmed; otherwise, the exit code.</returns>
    static async Task<int?> ConfirmAsync(
        IngestApi api,
        string target,
        bool isConfirmed,
        CancellationToken cancellationToken
    )
    {
        JsonNode preview;
        try
        {
            preview = await api.GetAsync(GetPath($"preview/{target}"), [], cancellationToken);
        }
        catch (CommandFailedException) when (isConfirmed)
        {
            // A failure of pay must not prevent an erasure. The request itself reports any other error.
            return null;
        }
        if ((double?)preview["unpaid_hours"] is > 0 and var hours)
            Console.Error.WriteLine(
                string.Create(
                    CultureInfo.InvariantCulture,
                    $"This erases {hours:0.####} unpaid hours. To pay them, close their month first."
                )
            );
        if (isConfirmed)
            return null;
        if (Console.IsInputRedirected)
        {
            Console.Error.WriteLine("pipeline: an erasure cannot be undone. Add --yes to confirm it");
            return CommandLine.UsageError;
        }
        Console.Error.Write($"Erase the events of {FormatUserIds(preview)}? This cannot be undone. [y/N] ");
        return Console.ReadLine()?.Trim().ToLowerInvariant() is "y" or "yes" ? null : CommandLine.Failure;
    }

    static string FormatUserIds(JsonNode response) =>
        string.Join(", ", response["user_ids"]!.AsArray().Select(id => TerminalText.Escape((string)id!)));

    static async Task<int> ShowAsync(
        ParseResult parsed,
        IngestApi api,
        JsonNode receipt,
        CancellationToken cancellationToken
    )
    {
        var id = Listing.Text(receipt, "erasure_id");
        var userIds = receipt["user_ids"]?.DeepClone();
        var reported = new HashSet<string>();
        while (parsed.GetValue(Wait) && (string?)receipt["status"] == "pending")
        {
            // Print the erasure id, so that the user can find the receipt if the wait is interrupted.
            var errors = receipt["stores"]!.AsArray().Select(s => (string?)s!["last_error"]).OfType<string>();
            foreach (var progress in errors.Prepend("waiting for the processors").Where(reported.Add))
                Console.Error.WriteLine(TerminalText.Escape($"Erasure {id}: {progress}"));
            await Task.Delay(PollInterval, cancellationToken);
            receipt = await api.GetWithRetryAsync(GetPath(id), cancellationToken);
        }
        // Use the user ids from the first response, because the server no longer has them after the erasure.
        if (userIds is not null)
            receipt["user_ids"] = userIds;
        if (parsed.GetValue(Listing.Json))
            Listing.Write(receipt);
        else
            Write(parsed, receipt);
        var note = (Listing.Text(receipt, "status"), (bool?)receipt["is_user_known"]) switch
        {
            (_, false) =>
                "No store knew this user id, so nobody was erased. Check its spelling, and its upper and lower case.",
            ("done", null) =>
                "It isn't certain that any store knew this user id. If events are waiting in Kafka, run pipeline erasure show later.",
            _ => null,
        };
        if (note is not null)
            (parsed.GetValue(Listing.Json) ? Console.Error : Console.Out).WriteLine(note);
        return CommandLine.Success;
    }

    static void Write(ParseResult parsed, JsonNode receipt)
    {
        Console.WriteLine(TerminalText.Escape($"{receipt["erasure_id"]} {receipt["status"]}"));
        if (receipt["user_ids"] is JsonArray { Count: > 0 })
            Console.WriteLine($"User ids: {FormatUserIds(receipt)}");
        Listing.Write(
            parsed,
            receipt["stores"]!.AsArray(),
            ("store", "store"),
            ("status", "status"),
            ("deleted", "deleted"),
            ("id kept in", "kept"),
            ("error", "last_error")
        );
        Listing.Write(
            parsed,
            receipt["by_age"]!.AsArray(),
            ("remains in", "store"),
            ("name", "name"),
            ("until", "expires_by"),
            ("note", "note")
        );
    }
}
