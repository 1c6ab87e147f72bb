using System.Net.Http.Json;
using System.Text;
using System.Text.Json;
using Pipeline.Cli.Demo.Simulation;

namespace Pipeline.Cli.Demo.Shared;

/// <summary>Prints each simulated person's totals, and checks that no event is missing.</summary>
static class DemoSummary
{
    static readonly JsonSerializerOptions Json = new(JsonSerializerDefaults.Web)
    {
        PropertyNamingPolicy = JsonNamingPolicy.SnakeCaseLower,
    };

    /// <returns>The exit code: 1 if the conservation check fails.</returns>
    public static async Task<int> PrintAsync(Uri ingest, Books? books, int users, CancellationToken stop)
    {
        using var http = new HttpClient { BaseAddress = ingest, Timeout = TimeSpan.FromSeconds(30) };
        var people = new List<PersonsWork>();
        for (var user = 0; user < users; user++)
            if (await Ask(http, Encoding.UTF8.GetString(SimulatedWork.UserId(user)), stop) is { Known: true } work)
                people.Add(work);
        if (people.Count == 0)
            throw new FailureException($"{http.BaseAddress} has no simulated users. Run ./dev simulate first");
        foreach (var line in WeekTable.Lines(people))
            Console.WriteLine(line);
        Console.WriteLine();
        var difference = books is null ? 0 : await PrintBooks(books, stop);
        return difference == 0 ? 0 : 1;
    }

    static async Task<PersonsWork> Ask(HttpClient http, string user, CancellationToken stop)
    {
        var path = $"/api/v1/events/stats/{user}";
        using var response = await http.GetAsync(path, stop);
        if (!response.IsSuccessStatusCode)
            throw new FailureException(
                $"{path} returned {(int)response.StatusCode}: {await response.Content.ReadAsStringAsync(stop)}"
            );
        return (await response.Content.ReadFromJsonAsync<PersonsWork>(Json, stop))!;
    }

    static async Task<long> PrintBooks(Books books, CancellationToken stop)
    {
        var balance = await books.Read(stop);
        var meaning = balance.Difference == 0 ? "no event is missing" : "events are missing or counted twice";
        Console.WriteLine($"conservation difference: {balance.Difference}, so {meaning}");
        Console.WriteLine(
            $"{balance.Outcomes} events received{(balance.Outcomes > 0 ? $": {balance.InWords()}" : "")}"
        );
        if (balance.Of("dead_lettered") > 0)
        {
            var reasons = (await books.DeadLetters(stop)).Select(deadLetter => $"{deadLetter.Reason} {deadLetter.N}");
            Console.WriteLine($"dead letters by reason: {string.Join(", ", reasons)}");
        }
        Console.WriteLine();
        return balance.Difference;
    }
}
