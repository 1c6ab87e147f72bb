using System.CommandLine;
using System.Text.Json.Nodes;
using Pipeline.Cli.Api;
using Pipeline.Cli.Hosts;
using Pipeline.Hosting.Access;
using Pipeline.Operations.Keys;

namespace Pipeline.Cli.Commands;

/// <summary><c>pipeline keys</c>: creates, lists, rotates and revokes API keys.</summary>
static class KeyCommands
{
    const string Path = "api/v1/ops/keys",
        Admin = "admin";

    static readonly Option<bool> Again = new("--again")
    {
        Description = "Create the key even if an admin key already exists",
    };

    static readonly Argument<string> Id = new("ID") { Description = "The key's id, as shown by keys list" };

    static readonly Argument<string> Name = new("NAME")
    {
        Description = "A name that describes the key's purpose, such as cvat-plugin",
    };

    static readonly Option<string> Role = new("--role")
    {
        Description =
            "A role (producer, reader, analyst, operator, lead, client or admin) or a comma-separated list of scopes (events, figures, analyses, metrics, operations, keys, team, pay, progress)",
        Required = true,
    };

    static readonly Option<string>[] Limits =
    [
        new("--tenant")
        {
            Description =
                "The tenant whose data the key can access, or * for all tenants. Default: the tenant of your own key, or 'default'",
        },
        new("--user-id", "--user") { Description = "Restrict the key to this user's statistics" },
        new("--project-id")
        {
            Description = "Restrict the key to this project's statistics, or a client's key to its progress",
        },
        new("--days") { Description = "The number of days until the key expires. Default: it never expires" },
    ];

    static readonly Option<string> Overlap = new("--overlap-hours")
    {
        Description = "The number of hours for which the old key stays valid. Default: 24",
    };

    public static Command Make(HostSettings settings) =>
        new("keys", "Creates, lists, rotates and revokes API keys. Hosts require keys when Pipeline:Auth:Mode is Keys")
        {
            Subcommands = { MakeInit(settings), MakeAdd(), MakeList(), MakeRotate(), MakeRevoke() },
        };

    static Command MakeInit(HostSettings settings)
    {
        var init = new Command(
            "init",
            "Creates the first admin key and prints it once. Uses the hosts' settings. Example: pipeline keys init > admin.key"
        )
        {
            Options = { Again },
        };
        init.SetAction((parsed, stop) => settings.AskPostgresAsync("pipeline-keys", async database =>
                {
                    var keys = new KeyStore(database.Source);
                    if (!parsed.GetValue(Again) && (await keys.ReadAsync(stop)).Any(IsAdmin))
                    {
                        Console.Error.WriteLine(
                            "pipeline: an admin key already exists. Use it to run keys add, or add --again to create another one"
                        );
                        return CommandLine.Refused;
                    }
                    var text = NewKeyText.Make();
                    var entry = await database.Audit.RecordAsync(HostDatabase.Entry("keys init"), stop);
                    await keys.AddAsync(
                        new StoredKey(text.Id, text.Hash, Admin, Admin, null, null, null, null)
                        {
                            MadeBy = "pipeline keys init",
                        },
                        stop
                    );
                    Console.Error.WriteLine(
                        "Created an admin key for all tenants. Save it now, because it won't be shown again:"
                    );
                    Console.WriteLine(text.Text);
                    await database.EndAsync(entry, $$"""{"id":"{{text.Id}}"}""");
                    return CommandLine.Done;
                }));
        return init;
    }

    static bool IsAdmin(StoredKey key) =>
        key.Tenant is null && Rights.TryRead(key.Role, out var scopes) && scopes == Rights.All;

    static Command MakeAdd()
    {
        var add = new Command(
            "add",
            "Creates a key and prints it once. Example: pipeline keys add cvat --role producer --tenant acme"
        )
        {
            Arguments = { Name },
            Options = { Role, IngestApi.Url, Listing.Json },
        };
        foreach (var limit in Limits)
            add.Options.Add(limit);
        add.SetAction(
            (parsed, stop) =>
                IngestApi.AskAsync(parsed, async api =>
                    Tell(
                        parsed,
                        await api.PostAsync(
                            Path,
                            Limits
                                .Append(Role)
                                .Select(o => new KeyValuePair<string, string?>(
                                    o.Name.TrimStart('-').Replace('-', '_'),
                                    parsed.GetValue(o)
                                ))
                                .Where(p => p.Value is not null)
                                .Prepend(new("name", parsed.GetValue(Name))),
                            new ByteArrayContent([]),
                            stop
                        )
                    )
                )
        );
        return add;
    }

    static Command MakeList()
    {
        var list = new Command("list", "Lists the keys with their permissions and when each was last used")
        {
            Options = { IngestApi.Url, Listing.Json },
        };
        list.SetAction(
            (parsed, stop) =>
                IngestApi.AskAsync(parsed, async api =>
                    Show(parsed, [.. (await api.GetAsync(Path, [], stop))["keys"]!.AsArray()])
                )
        );
        return list;
    }

    static Command MakeRotate()
    {
        var rotate = new Command(
            "rotate",
            "Creates a new key with the same permissions. The old key stays valid for an overlap period"
        )
        {
            Arguments = { Id },
            Options = { Overlap, IngestApi.Url, Listing.Json },
        };
        rotate.SetAction(
            (parsed, stop) =>
                IngestApi.AskAsync(parsed, async api =>
                    Tell(
                        parsed,
                        await api.PostAsync(
                            $"{Path}/{Uri.EscapeDataString(parsed.GetValue(Id)!)}/rotation",
                            parsed.GetValue(Overlap) is { } hours ? [new("overlap_hours", hours)] : [],
                            new ByteArrayContent([]),
                            stop
                        )
                    )
                )
        );
        return rotate;
    }

    static Command MakeRevoke()
    {
        var revoke = new Command("revoke", "Revokes a key or an invitation. All hosts reject it within seconds")
        {
            Arguments = { Id },
            Options = { IngestApi.Url, Listing.Json },
        };
        revoke.SetAction(
            (parsed, stop) =>
                IngestApi.AskAsync(parsed, async api =>
                    Show(parsed, await api.DeleteAsync($"{Path}/{Uri.EscapeDataString(parsed.GetValue(Id)!)}", stop))
                )
        );
        return revoke;
    }

    /// <summary>Writes only the key to standard output, so that it can be redirected to a file.</summary>
    static int Tell(ParseResult parsed, JsonNode made)
    {
        if (parsed.GetValue(Listing.Json))
            Listing.Write(made);
        else
        {
            Console.Error.WriteLine($"Created key {made["id"]}. Save it now, because it won't be shown again:");
            Console.WriteLine((string?)made["key"]);
            if (made["warning"] is { } warning)
                Console.Error.WriteLine(Shown.Line($"{warning}"));
            if (
                made["tenant"] is { } tenant
                && Rights.TryRead($"{made["role"]}", out var scopes)
                && (scopes & (Scope.Metrics | Scope.Operations)) != Scope.None
            )
                Console.Error.WriteLine(
                    $"This key is for tenant '{Shown.Line($"{tenant}")}'. /metrics, doctor, lag, replays and traffic rules cover all tenants and need a key created with --tenant '*'."
                );
        }
        return CommandLine.Done;
    }

    static int Show(ParseResult parsed, params JsonNode?[] keys)
    {
        Listing.Write(
            parsed,
            keys,
            ("id", "id"),
            ("name", "name"),
            ("role", "role"),
            ("tenant", "tenant"),
            ("user", "user_id"),
            ("project", "project_id"),
            ("expires", "expires_at"),
            ("last used", "last_used_at"),
            ("created by", "made_by"),
            ("state", "state")
        );
        return CommandLine.Done;
    }
}
