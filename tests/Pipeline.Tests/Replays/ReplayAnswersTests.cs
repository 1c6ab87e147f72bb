using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;
using Pipeline.Pipeline.Tests.Commands;

namespace Pipeline.Pipeline.Tests.Replays;

/// <summary>What <c>pipeline replay</c> makes of answers that are hard to bring about. A page gives them.</summary>
[Slow]
public sealed class ReplayAnswersTests
{
    const string Path = "/api/v1/ops/replays";

    static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    public async Task An_older_Ingest_replays_no_single_topic_and_its_comparison_is_shown()
    {
        var discarded = new List<string>();
        await using var ingest = Page();
        ingest.MapPost(Path, () => Answer("""{"name":"rev_2","state":"requested"}"""));
        ingest.MapDelete($"{Path}/{{name}}", (string name) =>
        {
            discarded.Add(name);
            return Answer("""{"name":"rev_2","state":"discarding"}""");
        });
        ingest.MapGet($"{Path}/{{name}}/diff", () =>
            Answer(
                """{"replay":"rev_2","at_one_moment":true,"apart":0,"compared":7,"only_live":0,"only_replay":0,"differing":0,"metrics":[],"largest":[]}"""
            )
        );
        await ingest.StartAsync(Stop);
        Assert.Equal(1, (await RunAsync(ingest, "start", "--topic", "other")).Code);
        Assert.Equal(["rev_2"], discarded);
        var (code, said) = await RunAsync(ingest, "diff", "rev_2");
        Assert.Equal(0, code);
        Assert.StartsWith("0 of 7 15-minute buckets differ", said, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_promotion_that_is_waited_for_fails_if_another_one_took_its_place()
    {
        await using var ingest = Page();
        ingest.MapPost($"{Path}/a/promotion", () => Answer("""{"name":"a","state":"live","points":"waiting"}"""));
        ingest.MapGet($"{Path}/a", () => Answer("""{"name":"a","state":"running","points":null}"""));
        await ingest.StartAsync(Stop);
        Assert.Equal((1, ""), await RunAsync(ingest, "promote", "a", "--wait"));
    }

    [Fact]
    public async Task Whoever_waits_for_a_replay_that_cannot_go_on_is_told_so()
    {
        await using var ingest = Page();
        const string lacking =
            """{"name":"a","state":"running","passed":70000,"left":1,"left_s":0,"error":"rows were dropped by age"}""";
        ingest.MapPost(Path, () => Answer(lacking));
        ingest.MapGet($"{Path}/a", () => Answer(lacking));
        ingest.MapPost($"{Path}/a/promotion", (HttpResponse response) =>
        {
            response.Headers.RetryAfter = "1";
            return Results.StatusCode(StatusCodes.Status409Conflict);
        });
        ingest.MapDelete($"{Path}/a", () => Answer("""{"name":"a","state":"discarding"}"""));
        ingest.MapGet(Path, () =>
            Answer("""{"replays":[{"name":"a","state":"discarding","error":"somebody owns a table"}]}""")
        );
        await ingest.StartAsync(Stop);
        Assert.Equal((1, ""), await RunAsync(ingest, "start", "--name", "a", "--wait"));
        Assert.Equal((1, ""), await RunAsync(ingest, "promote", "a", "--wait"));
        Assert.Equal(1, (await RunAsync(ingest, "discard", "a", "--wait")).Code);
    }

    static WebApplication Page()
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        builder.Logging.ClearProviders();
        return builder.Build();
    }

    static IResult Answer(string json) => Results.Text(json, "application/json");

    static Task<(int Code, string Said)> RunAsync(WebApplication ingest, params string[] words) =>
        CommandLineTests.RunAsync(new Uri(ingest.Urls.Single()), ["replay", .. words]);
}
