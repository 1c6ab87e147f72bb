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

    static readonly Option<string>[] Restrictions =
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

    public static Command Create(HostSettings settings) =>
        new("keys", "Creates, lists, rotates and revokes API keys. Hosts require keys when Pipeline:Auth:Mode is Keys")
        {
            Subcommands = { CreateInit(settings), CreateAdd(), CreateList(), CreateRotate(), CreateRevoke() },
        };

    static Command CreateInit(HostSettings settings)
    {
        var init = new Command(
            "init",
            "Creates the first admin key and prints it once. Uses the hosts' settings. Example: pipeline keys init > admin.key"
        )
        {
            Options = { Again },
        };
        init.SetAction((parsed, cancellationToken) => settings.WithDatabaseAsync("pipeline-keys", async database =>
                {
                    var keys = new KeyStore(database.Source);
                    if (!parsed.GetValue(Again) && (await keys.ReadAsync(cancellationToken)).Any(IsAdmin))
                    {
                        Console.Error.WriteLine(
                            "pipeline: an admin key already exists. Use it to run keys add, or add --again to create another one"
                        );
                        return CommandLine.Failure;
                    }
                    var newKey = NewKeyText.Make();
                    var entry = await database.Audit.RecordAsync(
                        HostDatabase.CreateAuditEntry("keys init"),
                        cancellationToken
                    );
                    await keys.AddAsync(
                        new StoredKey(newKey.Id, newKey.Hash, Admin, Admin, null, null, null, null)
                        {
                            MadeBy = "pipeline keys init",
                        },
                        cancellationToken
                    );
                    Console.Error.WriteLine(
                        "Created an admin key for all tenants. Save it now, because it won't be shown again:"
                    );
                    Console.WriteLine(newKey.Text);
                    await database.RecordSuccessAsync(entry, $$"""{"id":"{{newKey.Id}}"}""");
                    return CommandLine.Success;
                }));
        return init;
    }

    static bool IsAdmin(StoredKey key) =>
        key.Tenant is null && Rights.TryRead(key.Role, out var scopes) && scopes == Rights.All;

    static Command CreateAdd()
    {
        var add = new Command(
            "add",
            "Creates a key and prints it once. Example: pipeline keys add cvat --role producer --tenant acme"
        )
        {
            Arguments = { Name },
            Options = { Role, IngestApi.Url, Listing.Json },
        };
        foreach (var restriction in Restrictions)
            add.Options.Add(restriction);
        return add.WithApiAction(
            async (parsed, api, cancellationToken) =>
            {
                var query = parsed
                    .ToQuery([.. Restrictions, Role])
                    .Where(p => p.Value is not null)
                    .Prepend(new("name", parsed.GetValue(Name)));
                return PrintNewKey(parsed, await api.PostAsync(Path, query, cancellationToken));
            }
        );
    }

    static Command CreateList()
    {
        var list = new Command("list", "Lists the keys with their permissions and when each was last used")
        {
            Options = { IngestApi.Url, Listing.Json },
        };
        return list.WithApiAction(
            async (parsed, api, cancellationToken) =>
                Show(parsed, [.. (await api.GetAsync(Path, [], cancellationToken))["keys"]!.AsArray()])
        );
    }

    static Command CreateRotate()
    {
        var rotate = new Command(
            "rotate",
            "Creates a new key with the same permissions. The old key stays valid for an overlap period"
        )
        {
            Arguments = { Id },
            Options = { Overlap, IngestApi.Url, Listing.Json },
        };
        return rotate.WithApiAction(
            async (parsed, api, cancellationToken) =>
                PrintNewKey(
                    parsed,
                    await api.PostAsync(
                        $"{Path}/{Uri.EscapeDataString(parsed.GetValue(Id)!)}/rotation",
                        parsed.GetValue(Overlap) is { } hours ? [new("overlap_hours", hours)] : [],
                        cancellationToken
                    )
                )
        );
    }

    static Command CreateRevoke()
    {
        var revoke = new Command("revoke", "Revokes a key or an invitation. All hosts reject it within seconds")
        {
            Arguments = { Id },
            Options = { IngestApi.Url, Listing.Json },
        };
        return revoke.WithApiAction(
            async (parsed, api, cancellationToken) =>
                Show(
                    parsed,
                    await api.DeleteAsync($"{Path}/{Uri.EscapeDataString(parsed.GetValue(Id)!)}", cancellationToken)
                )
        );
    }

    /// <summary>Writes only the key to standard output, so that it can be redirected to a file.</summary>
    static int PrintNewKey(ParseResult parsed, JsonNode created)
    {
        if (parsed.GetValue(Listing.Json))
            Listing.Write(created);
        else
        {
            Console.Error.WriteLine($"Created key {created["id"]}. Save it now, because it won't be shown again:");
            Console.WriteLine((string?)created["key"]);
            if (created["warning"] is { } warning)
                Console.Error.WriteLine(TerminalText.Escape($"{warning}"));
            if (
                created["tenant"] is { } tenant
                && Rights.TryRead($"{created["role"]}", out var scopes)
                && (scopes & (Scope.Metrics | Scope.Operations)) != Scope.None
            )
                Console.Error.WriteLine(
                    $"This key is for tenant '{TerminalText.Escape($"{tenant}")}'. /metrics, doctor, lag, replays and traffic rules cover all tenants and need a key created with --tenant '*'."
                );
        }
        return CommandLine.Success;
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
        return CommandLine.Success;
    }
}
