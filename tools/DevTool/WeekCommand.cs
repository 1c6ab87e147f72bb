using System.Net.Http.Json;
using System.Text;
using System.Text.Json;
using Pipeline.DevTool.Simulation;

namespace Pipeline.DevTool;

/// <summary>
/// The end of a demo: who of the simulated people did how much, and whether all is stored.
/// </summary>
static class WeekCommand
{
    const int UsersMax = 1000;

    static readonly JsonSerializerOptions Json = new(JsonSerializerDefaults.Web)
    {
        PropertyNamingPolicy = JsonNamingPolicy.SnakeCaseLower,
    };

    public static async Task<int> Run(Arguments arguments, CancellationToken stop)
    {
        using var http = new HttpClient { BaseAddress = arguments.Url("url"), Timeout = TimeSpan.FromSeconds(30) };
        var people = new List<PersonsWork>();
        for (var user = 0; user < arguments.Number("users", WeekTable.PeopleMax, 1, UsersMax); user++)
            if (await Ask(http, Encoding.UTF8.GetString(SimulatedWork.UserId(user)), stop) is { Known: true } work)
                people.Add(work);
        if (people.Count == 0)
            throw new FailureException($"{http.BaseAddress} has no simulated users. Run ./dev simulate first");
        foreach (var line in WeekTable.Lines(people))
            Console.WriteLine(line);
        Console.WriteLine();
        var difference = arguments.Has("postgres") ? await PrintBooks(arguments, stop) : 0;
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

    static async Task<long> PrintBooks(Arguments arguments, CancellationToken stop)
    {
        await using var books = new Books(arguments);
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
