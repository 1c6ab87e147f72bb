using System.Text;
using System.Text.Json.Nodes;
using Confluent.Kafka;
using Pipeline.Cli.Demo.Simulation;

namespace Pipeline.Cli.Demo.Shared;

/// <summary>Creates the events, names and plans for <c>pipeline demo</c> and <c>./dev demo</c>.</summary>
static class DemoSetup
{
    const string Prefix = "sim-";

    /// <summary>Five weeks, the same as the length of the simulated history.</summary>
    const int DaysUntilDeadline = 35;

    /// <summary>
    /// The upper bound of the search for a plan's task count, as a multiple of the finished tasks. No project can
    /// finish that many tasks by the deadline.
    /// </summary>
    const int MaxTotalFactor = 10;

    static readonly TimeSpan Timeout = TimeSpan.FromMinutes(5),
        PollInterval = TimeSpan.FromMilliseconds(200);

    public static readonly string[] People =
    [
        "Ada Okafor",
        "Ben Larsen",
        "Chen Wei",
        "Dana Novak",
        "Elif Demir",
        "Farid Haddad",
    ];

    /// <summary>Probabilities that make one project late, one at risk and one on track, on any weekday.</summary>
    static readonly double[] OnTimeChances = [0.15, 0.62, 0.89];

    /// <summary>Produces the team's work, labels and custom events of the last five weeks to Kafka.</summary>
    /// <returns>The number of events.</returns>
    public static async Task<long> SendAsync(string kafka, CancellationToken cancellationToken)
    {
        // Five weeks are enough history for a forecast. A higher rate would make the demo slower.
        var team = new SimulationOptions
        {
            Users = People.Length,
            Days = 35,
            Rate = 80,
            Projects = OnTimeChances.Length,
            LateShare = 0.03,
            DuplicateShare = 0.02,
            SkewShare = 0.25,
            Until = DateTimeOffset.FromUnixTimeSeconds(TimeProvider.System.GetUtcNow().ToUnixTimeSeconds()),
        };
        var counts = new SendCounts();
        var work = new DemoLabels(team.Seed).AddTo(new SimulatedWork(team).Events());
        var events = counts.Track(new DemoCustomEvents(team.Seed, team.Until).AddTo(work));
        await KafkaEventSender.SendAsync(
            events,
            kafka,
            Topics.EfficiencyEvents,
            new SendPacer(null),
            counts,
            cancellationToken
        );
        if (counts.Accepted == counts.Generated)
            return counts.Generated;
        counts.PrintSent();
        throw new FailureException($"the broker acknowledged only {counts.Accepted} of {counts.Generated} events");
    }

    /// <summary>Adds display names and project plans. Call it after the events are stored.</summary>
    public static async Task AddNamesAndPlansAsync(
        Uri ingest,
        ConservationReader conservation,
        CancellationToken cancellationToken
    )
    {
        // The processors count tasks some time after they store the events.
        await WaitAsync(
            "the tasks weren't counted",
            async () => await conservation.CountTaskBacklogAsync(cancellationToken) == 0,
            cancellationToken
        );
        using var http = new HttpClient { BaseAddress = ingest, Timeout = Timeout };
        var projects = (await GetAsync("stats/projects"))["projects"]!
            .AsArray()
            .Select(p => (Id: (string)p!["project_id"]!, Done: (long)p["done"]!))
            .Where(p => p.Id.StartsWith(Prefix, StringComparison.Ordinal))
            .OrderByDescending(p => p.Done)
            .ToList();

        var names = People
            .Select((name, user) => new NameRow("user", UserId(user), name))
            .Concat(projects.Select(p => new NameRow("project", p.Id, ToDisplayName(p.Id))));
        await PutAsync("names", names);
        var due = DateOnly.FromDateTime(TimeProvider.System.GetUtcNow().UtcDateTime).AddDays(DaysUntilDeadline);
        foreach (var ((id, done), chance) in projects.Zip(OnTimeChances))
        {
            // Find the largest task count with this on-time chance by binary search. Varying the deadline instead would
            // be too coarse, because a single day can move a project from on track to late.
            var (total, tooMany) = (done + 1, done * MaxTotalFactor);
            while (tooMany - total > 1)
            {
                var middle = (total + tooMany) / 2;
                var isLikely = (double?)(await PlanAsync(id, middle))["forecast"]!["on_time_chance"] >= chance;
                (total, tooMany) = isLikely ? (middle, tooMany) : (total, middle);
            }
            var project = await PlanAsync(id, total);
            Console.WriteLine(
                $"{ToDisplayName(id)} is {project["status"]!.ToString().Replace('_', ' ')}: "
                    + $"expected {project["forecast"]!["finish_p50"]}, due {project["plan"]!["due_date"]}"
            );
        }

        async Task<JsonNode> PlanAsync(string id, long total)
        {
            await PutAsync($"projects/{id}/plan", new { total_tasks = total, due_date = due });
            return (await GetAsync($"projects/{id}/forecast"))["project"]!;
        }

        async Task<JsonNode> GetAsync(string path) =>
            (await http.GetFromJsonAsync<JsonNode>($"/api/v1/{path}", cancellationToken))!;

        Task PutAsync(string path, object body) =>
            CheckAsync(http.PutAsJsonAsync($"/api/v1/{path}", body, cancellationToken), cancellationToken);
    }

    public static string UserId(int user) => Encoding.UTF8.GetString(SimulatedWork.UserId(user));

    /// <returns>The id of one of the team's projects.</returns>
    public static async Task<string> FindProjectAsync(HttpClient http, CancellationToken cancellationToken)
    {
        var list = await http.GetFromJsonAsync<JsonNode>($"/api/v1/projects?user_id={UserId(0)}", cancellationToken);
        return (string)list!["projects"]![0]!["project_id"]!;
    }

    public static IProducer<string, string> CreateProducer(string kafka) =>
        new ProducerBuilder<string, string>(
            new ProducerConfig { BootstrapServers = kafka, Partitioner = Partitioner.Murmur2Random }
        )
            .SetLogHandler((_, _) => { })
            .Build();

    /// <summary>Throws unless the request succeeds.</summary>
    public static async Task CheckAsync(Task<HttpResponseMessage> sending, CancellationToken cancellationToken)
    {
        using var response = await sending;
        if (response is { IsSuccessStatusCode: false, RequestMessage: var request })
            throw new FailureException(
                $"{request!.Method} {request.RequestUri!.AbsolutePath} returned {(int)response.StatusCode}: "
                    + await response.Content.ReadAsStringAsync(cancellationToken)
            );
    }

    /// <param name="failure">The start of the error message after a timeout.</param>
    public static async Task WaitAsync(string failure, Func<Task<bool>> isDone, CancellationToken cancellationToken)
    {
        var started = TimeProvider.System.GetTimestamp();
        while (!await isDone())
        {
            if (TimeProvider.System.GetElapsedTime(started) > Timeout)
                throw new FailureException($"{failure} within {Timeout.TotalMinutes} minutes");
            await Task.Delay(PollInterval, TimeProvider.System, cancellationToken);
        }
    }

    /// <summary>Turns sim-street-pilot-001 into "Street pilot".</summary>
    static string ToDisplayName(string projectId)
    {
        var words = projectId[Prefix.Length..projectId.LastIndexOf('-')].Replace('-', ' ');
        return char.ToUpperInvariant(words[0]) + words[1..];
    }

    sealed record NameRow(string Kind, string Id, string Name);
}
