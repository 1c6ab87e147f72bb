namespace Pipeline.DevTool;

/// <summary>The steps of <c>./dev demo</c> that it shares with <c>pipeline demo</c>.</summary>
static class DemoCommands
{
    const int UsersMax = 1000;

    public static async Task<int> SendAsync(Arguments arguments, CancellationToken cancellationToken)
    {
        Console.WriteLine(await DemoSetup.SendAsync(arguments.Text("kafka"), cancellationToken));
        return 0;
    }

    public static async Task<int> SetUpAsync(Arguments arguments, CancellationToken cancellationToken)
    {
        await using var books = arguments.OpenBooks();
        await DemoSetup.AddNamesAndPlansAsync(arguments.Url("url"), books, cancellationToken);
        return 0;
    }

    public static async Task<int> AddExamplesAsync(Arguments arguments, CancellationToken cancellationToken)
    {
        await DemoExamples.AddAsync(arguments.Url("url"), arguments.Text("kafka"), cancellationToken);
        return 0;
    }

    public static async Task<int> SendLiveAsync(Arguments arguments, CancellationToken cancellationToken)
    {
        await DemoLiveEvents.SendAsync(arguments.Url("url"), arguments.Text("kafka"), cancellationToken);
        return 0;
    }

    public static async Task<int> SummarizeAsync(Arguments arguments, CancellationToken cancellationToken)
    {
        await using var books = arguments.Has("postgres") ? arguments.OpenBooks() : null;
        var users = arguments.Number("users", TeamTable.MaxPeople, 1, UsersMax);
        return await DemoSummary.PrintAsync(arguments.Url("url"), books, users, cancellationToken);
    }
}
