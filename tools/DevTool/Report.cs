namespace Pipeline.DevTool;

/// <summary>
/// Waits until a number of events has an outcome and none is in flight, then prints what each store holds and the
/// conservation equation. The last line is <c>conservation difference: N</c>; anything but 0 is a failure.
/// </summary>
static class Report
{
    public static async Task<int> Run(Arguments arguments, CancellationToken stop)
    {
        await using var books = arguments.OpenBooks();
        using var influx = InfluxPoints.From(arguments);
        using var log = new LogEnds(
            arguments.Text("kafka"),
            books.Topic,
            arguments.Text("influx-group", "pipeline.events-influx")
        );
        var patience = new Patience(TimeSpan.FromSeconds(arguments.Number("timeout-s", 60)), TimeProvider.System);
        var arrival = new Arrival(books, log)
        {
            Wanted = arguments.Number("wait-for", 0),
            Influx = influx,
            Say = Console.Error.WriteLine,
        };
        var seen = await arrival.Wait(patience, stop);
        if (seen.Balance is { } balance)
            Print(books, balance, seen, influx is null ? null : await influx.CountIfItAnswers(stop));
        if (seen.Missing is null)
            return seen.Balance!.Difference == 0 ? 0 : 1;
        foreach (var partition in seen.Behind)
            Console.WriteLine(partition);
        throw new FailureException(
            $"some events have not arrived, and there was no progress for {patience.Limit.TotalSeconds:0} s: {seen.Missing}"
        );
    }

    static void Print(ConservationReader books, ConservationSnapshot balance, Arrived seen, long? points)
    {
        Console.WriteLine($"PostgreSQL: {balance.LedgerEntries} ids in the ledger, {balance.Rows} event rows");
        if (points is not null)
            Console.WriteLine($"InfluxDB:   {points} points");
        Console.WriteLine(
            $"{books.Consumer} on {books.Topic}, {balance.NextOffsets.Count} partitions, one SQL snapshot:"
        );
        Console.WriteLine($"  {"next_offset − first_offset", -36}{balance.ConsumedOffsets, 8}");
        foreach (var (outcome, n) in balance.ByOutcome)
            Console.WriteLine($"  {"− " + outcome, -36}{n, 8}");
        Console.WriteLine($"  {"(in flight: log end − next_offset)", -36}{seen.InFlight, 8}");
        Console.WriteLine($"conservation difference: {balance.Difference}");
    }
}
