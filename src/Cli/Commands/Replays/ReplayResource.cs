namespace Pipeline.Cli.Commands.Replays;

/// <summary>The API calls and table output that event replays and analysis job replays share.</summary>
sealed class ReplayResource(string path, params (string Head, string Field)[] columns)
{
    public static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(1);

    public string GetPath(string name) => $"{path}/{Uri.EscapeDataString(name)}";

    public Task<JsonNode> StartAsync(
        IngestApi api,
        IEnumerable<KeyValuePair<string, string?>> query,
        CancellationToken cancellationToken
    ) => api.PostAsync(path, query.Where(p => p.Value is not null), cancellationToken);

    public async Task<JsonArray> ListAsync(IngestApi api, CancellationToken cancellationToken) =>
        (await api.GetAsync(path, [], cancellationToken))["replays"]!.AsArray();

    public Command CreateList(string description)
    {
        var list = new Command("list", description) { Options = { IngestApi.Url, Listing.Json } };
        return list.WithApiAction(
            async (parsed, api, cancellationToken) => Show(parsed, [.. await ListAsync(api, cancellationToken)])
        );
    }

    public int Show(ParseResult parsed, params JsonNode?[] replays)
    {
        Listing.Write(parsed, replays, columns);
        return CommandLine.Success;
    }

    /// <summary>Overwrites the progress line. Prints only on a terminal.</summary>
    public static void ShowProgress(string text)
    {
        if (!Console.IsErrorRedirected)
            Console.Error.Write(TerminalText.Escape(text) + "   \r");
    }
}
