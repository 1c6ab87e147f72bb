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
    public static async Task<int> PrintAsync(
        Uri ingest,
        ConservationReader? conservation,
        int users,
        CancellationToken cancellationToken
    )
    {
        using var http = new HttpClient { BaseAddress = ingest, Timeout = TimeSpan.FromSeconds(30) };
        var people = new List<PersonTotals>();
        for (var user = 0; user < users; user++)
            if (
                await GetTotalsAsync(http, Encoding.UTF8.GetString(SimulatedWork.UserId(user)), cancellationToken) is
                { Known: true } totals
            )
                people.Add(totals);
        if (people.Count == 0)
            throw new FailureException($"{http.BaseAddress} has no simulated users. Run ./dev simulate first");
        foreach (var line in TeamTable.Format(people))
            Console.WriteLine(line);
        Console.WriteLine();
        var difference = conservation is null ? 0 : await PrintConservationAsync(conservation, cancellationToken);
        return difference == 0 ? 0 : 1;
    }

    static async Task<PersonTotals> GetTotalsAsync(HttpClient http, string user, CancellationToken cancellationToken)
    {
        var path = $"/api/v1/events/stats/{user}";
        using var response = await http.GetAsync(path, cancellationToken);
        if (!response.IsSuccessStatusCode)
            throw new FailureException(
                $"{path} returned {(int)response.StatusCode}: {await response.Content.ReadAsStringAsync(cancellationToken)}"
            );
        return (await response.Content.ReadFromJsonAsync<PersonTotals>(Json, cancellationToken))!;
    }

    static async Task<long> PrintConservationAsync(ConservationReader conservation, CancellationToken cancellationToken)
    {
        var snapshot = await conservation.ReadAsync(cancellationToken);
        var meaning = snapshot.Difference == 0 ? "no event is missing" : "events are missing or counted twice";
        Console.WriteLine($"conservation difference: {snapshot.Difference}, so {meaning}");
        Console.WriteLine(
            $"{snapshot.Outcomes} events received{(snapshot.Outcomes > 0 ? $": {snapshot.FormatOutcomes()}" : "")}"
        );
        if (snapshot.CountOf("dead_lettered") > 0)
        {
            var reasons = (await conservation.CountDeadLettersAsync(cancellationToken)).Select(deadLetter =>
                $"{deadLetter.Reason} {deadLetter.N}"
            );
            Console.WriteLine($"dead letters by reason: {string.Join(", ", reasons)}");
        }
        Console.WriteLine();
        return snapshot.Difference;
    }
}
