using Pipeline.Cli.Hosts;
using Pipeline.Operations.Audit;

namespace Pipeline.Cli.Commands;

/// <summary><c>pipeline audit</c>: lists the audit log and checks it for tampering.</summary>
static class AuditCommands
{
    static readonly Option<string> Limit =
            new("--limit") { Description = "The maximum number of entries, from 1 to 500. Default: 50" },
        Before =
            new("--before") { Description = "Only entries with a lower number than this. Use it to get the next page" },
        User = new("--user-id", "--user") { Description = "Only changes that affect this user" },
        Tenant = new("--tenant") { Description = "The tenant of that user. Default: 'default'" },
        Head =
            new("--head")
            {
                Description =
                    "The head that an earlier run printed, as NUMBER:CHAIN. The check fails if that entry is missing or changed",
            };

    public static Command Create(HostSettings settings)
    {
        // Without a subcommand, "audit" behaves like "audit list".
        var audit = CreateList("audit", "Lists the audit log, or checks it for tampering");
        audit.Subcommands.Add(
            CreateList("list", "Lists audit log entries, newest first. Example: pipeline audit list --user-id anna")
        );
        audit.Subcommands.Add(CreateVerify(settings));
        return audit;
    }

    static Command CreateList(string name, string description)
    {
        var list = new Command(name, description)
        {
            Options = { Limit, Before, User, Tenant, IngestApi.Url, Listing.Json },
        };
        return list.WithApiAction(
            async (parsed, api, cancellationToken) =>
            {
                var page = await api.GetAsync(
                    "api/v1/ops/audit",
                    parsed.ToQuery(Limit, Before, User, Tenant),
                    cancellationToken
                );
                Listing.Write(
                    parsed,
                    page["entries"]!.AsArray(),
                    ("at", "at"),
                    ("by", "made_by"),
                    ("method", "method"),
                    ("path", "path"),
                    ("parameters", "query"),
                    ("body", "body"),
                    ("status", "status")
                );
                return CommandLine.Success;
            }
        );
    }

    static Command CreateVerify(HostSettings settings)
    {
        var verify = new Command(
            "verify",
            "Checks the audit log's hash chain and exits with code 1 if the log was modified. Uses the hosts' settings. Example: pipeline audit verify --head 812:5e0c…"
        )
        {
            Options = { Head, Listing.Json },
        };
        verify.SetAction(
            (parsed, cancellationToken) =>
                settings.WithDatabaseAsync("pipeline-audit", database =>
                    VerifyAsync(parsed, database, cancellationToken)
                )
        );
        return verify;
    }

    static async Task<int> VerifyAsync(ParseResult parsed, HostDatabase database, CancellationToken cancellationToken)
    {
        var headText = parsed.GetValue(Head);
        var head = headText is null ? null : AuditHead.Parse(headText);
        if (headText is not null && head is null)
            return ReportUsageError("--head must have the form NUMBER:CHAIN, as printed by pipeline audit verify");
        if (!database.Keys.IsConfigured)
            return ReportUsageError(
                "the audit key is missing. Set Pipeline:Audit:Key or Pipeline:Audit:KeyFile to the key that the hosts use"
            );
        var report = await new AuditVerifier(database.Source, database.Keys).RunAsync(head, cancellationToken);
        Listing.Write(
            parsed,
            [
                new JsonObject
                {
                    ["entries"] = report.Entries,
                    ["unchained"] = report.Unchained,
                    ["from"] = report.From?.ToString("O"),
                    ["to"] = report.To?.ToString("O"),
                    ["head"] = report.Head?.ToString(),
                    ["fault"] = report.Fault,
                },
            ],
            ("entries", "entries"),
            ("unchained", "unchained"),
            ("from", "from"),
            ("to", "to"),
            ("head", "head")
        );
        if (report.Fault is null)
            return CommandLine.Success;
        Console.Error.WriteLine($"pipeline: {TerminalText.Escape(report.Fault)}");
        return CommandLine.Failure;
    }

    static int ReportUsageError(string message)
    {
        Console.Error.WriteLine($"pipeline: {message}");
        return CommandLine.UsageError;
    }
}
