using System.Net.Http.Json;
using System.Text;
using System.Text.Json.Nodes;
using Pipeline.DevTool.Simulation;

namespace Pipeline.DevTool;

/// <summary>Gives the demo's simulated people and projects what a team lead would add: names and plans.</summary>
static class DemoSetup
{
    const string Prefix = "sim-";

    /// <summary>A project has done five weeks of work, so this leaves about three.</summary>
    const double TotalPerSubmitted = 1.6;

    static readonly string[] People =
    [
        "Ada Okafor",
        "Ben Larsen",
        "Chen Wei",
        "Dana Novak",
        "Elif Demir",
        "Farid Haddad",
    ];

    /// <summary>The largest project is late, and the others have time.</summary>
    static readonly int[] DaysUntilDue = [14, 42, 56];

    public static async Task<int> Run(Arguments arguments, CancellationToken cancellationToken)
    {
        using var http = new HttpClient { BaseAddress = arguments.Url("url"), Timeout = TimeSpan.FromSeconds(30) };
        var projects = new List<(string Id, long Submitted)>();
        var known = await http.GetFromJsonAsync<JsonNode>($"/api/v1/projects?search={Prefix}", cancellationToken);
        foreach (var id in known!["projects"]!.AsArray().Select(p => (string)p!["project_id"]!))
        {
            // Unlike the tasks that are done, this count doesn't lag behind the stored events.
            var metrics = await http.GetFromJsonAsync<JsonNode>($"/api/v1/stats/projects/{id}", cancellationToken);
            projects.Add((id, (long)metrics!["items"]!));
        }

        var names = People
            .Select((name, user) => new NameRow("user", Encoding.UTF8.GetString(SimulatedWork.UserId(user)), name))
            .Concat(projects.Select(p => new NameRow("project", p.Id, NameOf(p.Id))));
        await PutAsync("names", names);
        var today = DateOnly.FromDateTime(TimeProvider.System.GetUtcNow().UtcDateTime);
        foreach (var (project, days) in projects.OrderByDescending(p => p.Submitted).Zip(DaysUntilDue))
        {
            var total = (long)Math.Ceiling(project.Submitted * TotalPerSubmitted / 10) * 10;
            await PutAsync($"projects/{project.Id}/plan", new { total_tasks = total, due_date = today.AddDays(days) });
        }
        return 0;

        async Task PutAsync(string path, object body)
        {
            using var response = await http.PutAsJsonAsync($"/api/v1/{path}", body, cancellationToken);
            var text = await response.Content.ReadAsStringAsync(cancellationToken);
            if (!response.IsSuccessStatusCode)
                throw new FailureException($"PUT {path} returned {new IngestAnswer(response.StatusCode, text)}");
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
