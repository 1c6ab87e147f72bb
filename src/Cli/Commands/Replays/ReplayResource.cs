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
    ) => api.PostAsync(path, query.Where(p => p.Value is not null), new ByteArrayContent([]), cancellationToken);

    public async Task<JsonArray> ListAsync(IngestApi api, CancellationToken cancellationToken) =>
        (await api.GetAsync(path, [], cancellationToken))["replays"]!.AsArray();

    public Command CreateList(string description)
    {
        var list = new Command("list", description) { Options = { IngestApi.Url, Listing.Json } };
        list.SetAction(
            (parsed, cancellationToken) =>
                IngestApi.RunAsync(parsed, async api => Show(parsed, [.. await ListAsync(api, cancellationToken)]))
        );
        return list;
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

    public static IEnumerable<KeyValuePair<string, string?>> ToQuery(
        ParseResult parsed,
        params Option<string>[] options
    ) =>
        options.Select(o => new KeyValuePair<string, string?>(
            o.Name.TrimStart('-').Replace('-', '_'),
            parsed.GetValue(o)
        ));
}
