using System.Net.Http.Json;
using System.Text;
using System.Text.Json.Nodes;
using Pipeline.DevTool.Simulation;

namespace Pipeline.DevTool;

/// <summary>Gives the demo's simulated people and projects what a team lead would add: names and plans.</summary>
static class DemoSetup
{
    const string Prefix = "sim-";

    /// <summary>A project has five weeks of history, and its deadline is as far ahead.</summary>
    const int DaysLeft = 35;

    /// <summary>No project finishes this many times its work so far by the deadline.</summary>
    const int TotalPerDoneMax = 10;

    static readonly TimeSpan Timeout = TimeSpan.FromMinutes(5),
        PollInterval = TimeSpan.FromMilliseconds(200);

    static readonly string[] People =
    [
        "Ada Okafor",
        "Ben Larsen",
        "Chen Wei",
        "Dana Novak",
        "Elif Demir",
        "Farid Haddad",
    ];

    /// <summary>On-time chances that make one project late, one at risk and one on track, on any weekday.</summary>
    static readonly double[] Chances = [0.02, 0.62, 0.95];

    public static async Task<int> Run(Arguments arguments, CancellationToken cancellationToken)
    {
        await WaitForTasksAsync(arguments, cancellationToken);
        using var http = new HttpClient { BaseAddress = arguments.Url("url"), Timeout = Timeout };
        var projects = (await GetAsync("stats/projects"))["projects"]!
            .AsArray()
            .Select(p => (Id: (string)p!["project_id"]!, Done: (long)p["done"]!))
            .Where(p => p.Id.StartsWith(Prefix, StringComparison.Ordinal))
            .OrderByDescending(p => p.Done)
            .ToList();

        var names = People
            .Select((name, user) => new NameRow("user", Encoding.UTF8.GetString(SimulatedWork.UserId(user)), name))
            .Concat(projects.Select(p => new NameRow("project", p.Id, NameOf(p.Id))));
        await PutAsync("names", names);
        var due = DateOnly.FromDateTime(TimeProvider.System.GetUtcNow().UtcDateTime).AddDays(DaysLeft);
        foreach (var ((id, done), chance) in projects.Zip(Chances))
        {
            // Finds the largest total with this chance. Moving the deadline by a day could skip a whole status.
            var (total, tooMany) = (done + 1, done * TotalPerDoneMax);
            while (tooMany - total > 1)
            {
                var middle = (total + tooMany) / 2;
                var isLikely = (double?)(await PlanAsync(id, middle))["forecast"]!["on_time_chance"] >= chance;
                (total, tooMany) = isLikely ? (middle, tooMany) : (total, middle);
            }
            var project = await PlanAsync(id, total);
            Console.WriteLine(
                $"{NameOf(id)} is {project["status"]!.ToString().Replace('_', ' ')}: "
                    + $"expected {project["forecast"]!["finish_p50"]}, due {project["plan"]!["due_date"]}"
            );
        }
        return 0;

        async Task<JsonNode> PlanAsync(string id, long total)
        {
            await PutAsync($"projects/{id}/plan", new { total_tasks = total, due_date = due });
            return (await GetAsync($"projects/{id}/forecast"))["project"]!;
        }

        async Task<JsonNode> GetAsync(string path) =>
            (await http.GetFromJsonAsync<JsonNode>($"/api/v1/{path}", cancellationToken))!;

        async Task PutAsync(string path, object body)
        {
            using var response = await http.PutAsJsonAsync($"/api/v1/{path}", body, cancellationToken);
            var text = await response.Content.ReadAsStringAsync(cancellationToken);
            if (!response.IsSuccessStatusCode)
                throw new FailureException($"PUT {path} returned {new IngestAnswer(response.StatusCode, text)}");
        }
    }

    /// <summary>The processors count tasks some time after they store the events.</summary>
    static async Task WaitForTasksAsync(Arguments arguments, CancellationToken cancellationToken)
    {
        await using var books = new Books(arguments);
        var started = TimeProvider.System.GetTimestamp();
        while (await books.CountTaskBacklog(cancellationToken) > 0)
        {
            if (TimeProvider.System.GetElapsedTime(started) > Timeout)
                throw new FailureException($"the tasks weren't counted within {Timeout.TotalMinutes} minutes");
            await Task.Delay(PollInterval, TimeProvider.System, cancellationToken);
        }
    }

    /// <summary>Turns sim-street-pilot-001 into "Street pilot".</summary>
    static string NameOf(string projectId)
    {
        var words = projectId[Prefix.Length..projectId.LastIndexOf('-')].Replace('-', ' ');
        return char.ToUpperInvariant(words[0]) + words[1..];
    }

    sealed record NameRow(string Kind, string Id, string Name);
}
