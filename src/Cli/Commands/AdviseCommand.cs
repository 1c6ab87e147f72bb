using Pipeline.Hosting.Http;
using Pipeline.Operations.Advisor;

namespace Pipeline.Cli.Commands;

/// <summary><c>pipeline advise</c>: shows the pipeline's bottleneck and recommends a change.</summary>
static class AdviseCommand
{
    const string Path = "api/v1/ops/advice";

    static readonly Option<string> At = new("--at")
    {
        Description = "Advise on a moment in the past, such as 2026-03-01T02:30:00Z. Default: now",
    };

    static readonly Option<bool> SaveBaseline =
            new("--save-baseline")
            {
                Description = "Save the costs of the last 7 days as the baseline for trends first",
            },
        DeleteBaseline = new("--delete-baseline") { Description = "Delete the baseline first" };

    public static Command Create()
    {
        var advise = new Command(
            "advise",
            "Shows what limits the pipeline and the change that would help most, with a score, trends and forecasts"
        )
        {
            Options = { At, SaveBaseline, DeleteBaseline, IngestApi.Url, Listing.Json },
        };
        advise.Validators.Add(result =>
        {
            if (
                new Option[] { At, SaveBaseline, DeleteBaseline }.Count(o => result.GetResult(o) is { Implicit: false })
                > 1
            )
                result.AddError("Use only one of --at, --save-baseline and --delete-baseline.");
        });
        return advise.WithApiAction(RunAsync);
    }

    static async Task<int> RunAsync(ParseResult parsed, IngestApi api, CancellationToken cancellationToken)
    {
        if (parsed.GetValue(SaveBaseline))
            await api.PostAsync($"{Path}/baseline", [], cancellationToken);
        if (parsed.GetValue(DeleteBaseline))
            await api.DeleteAsync($"{Path}/baseline", cancellationToken);
        var advice = await api.GetAsync(Path, [new("at", parsed.GetValue(At))], cancellationToken);
        if (parsed.GetValue(Listing.Json))
            Listing.Write(advice);
        else
            Print(advice.Deserialize<Advice>(ApiJson.Options)!);
        return CommandLine.Success;
    }

    static void Print(Advice advice)
    {
        Console.WriteLine(TerminalText.Escape(advice.Summary));
        if (advice.Bottleneck is { } bottleneck)
        {
            PrintSection(
                bottleneck.Process is { } process ? $"Evidence from {process}" : "Evidence",
                bottleneck.Evidence
            );
            PrintSection("What to change", [bottleneck.Change]);
        }
        PrintSection(
            advice.Score is { } score ? $"Score: {score} of 100, over the last hour" : "Score: no data",
            advice.Objectives.Select(Describe)
        );
        PrintSection(
            "Trends",
            advice
                .Trends.Select(t => $"{t.Summary} {t.Before:N1} {t.Unit} before, {t.Now:N1} now ({t.Roles})")
                .DefaultIfEmpty(
                    advice.BaselineSavedAt is { } savedAt
                        ? $"The baseline is from {savedAt:u}. Trends appear after a few snapshots at a load that it covers."
                        : "There is nothing to compare with yet. Save a baseline with --save-baseline."
                )
        );
        PrintSection(
            "Disk space and retention",
            advice.Forecasts.Select(f => f.Address is null ? f.Summary : $"{f.Summary} ({f.Address})")
        );
        PrintSection(
            "Auto-tuning",
            advice.TuningSteps.Select(s =>
                $"{s.At:u}  {s.Process}  {s.Setting} {s.From} to {s.To}: {s.Outcome.Replace('_', ' ')}"
                + (s.AfterPerS is { } after ? $" ({s.BeforePerS:N0} records/s before, {after:N0} after)" : "")
            )
        );
    }

    /// <summary>Rounds the percentage down, so that a missed objective never appears to be met.</summary>
    static string Describe(Objective objective) =>
        objective.Actual is { } actual
            ? $"{(objective.Holds == true ? "holds" : "MISSED"), -7}  {objective.Description}: {Math.Floor(actual * 10_000 + 1e-6) / 100}% (target {objective.Target * 100:0.#}%)"
            : $"no data  {objective.Description}";

    static void PrintSection(string heading, IEnumerable<string> lines)
    {
        foreach (var (i, line) in lines.Index())
            Console.WriteLine($"{(i == 0 ? $"\n{TerminalText.Escape(heading)}\n" : "")}  {TerminalText.Escape(line)}");
    }
}
