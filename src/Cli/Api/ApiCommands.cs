namespace Pipeline.Cli.Api;

/// <summary>Connects commands and their options to the Ingest API.</summary>
static class ApiCommands
{
    /// <summary>Sets an action that runs with an API client. See <see cref="IngestApi.RunAsync"/>.</summary>
    public static Command WithApiAction(
        this Command command,
        Func<ParseResult, IngestApi, CancellationToken, Task<int>> action
    )
    {
        command.SetAction(
            (parsed, cancellationToken) => IngestApi.RunAsync(parsed, api => action(parsed, api, cancellationToken))
        );
        return command;
    }

    /// <summary>
    /// Turns options into query parameters: <c>--user-id</c> becomes <c>user_id</c>. Unset options have null values.
    /// </summary>
    public static IEnumerable<KeyValuePair<string, string?>> ToQuery(
        this ParseResult parsed,
        params Option<string>[] options
    ) => options.Select(o => KeyValuePair.Create(o.Name.TrimStart('-').Replace('-', '_'), parsed.GetValue(o)));
}
