using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;
using Pipeline.Pipeline.Tests.Commands;

namespace Pipeline.Pipeline.Tests.Replays;

/// <summary>
/// How <c>pipeline replay</c> handles responses that are hard to provoke. A fake Ingest returns them.
/// </summary>
[Slow]
public sealed class ReplayResponseTests
{
    const string Path = "/api/v1/ops/replays";

    static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Promote_with_wait_fails_if_another_promotion_supersedes_it()
    {
        await using var ingest = CreateFakeIngest();
        ingest.MapPost($"{Path}/a/promotion", () => JsonResponse("""{"name":"a","state":"live","points":"waiting"}"""));
        ingest.MapGet($"{Path}/a", () => JsonResponse("""{"name":"a","state":"running","points":null}"""));
        await ingest.StartAsync(Cancellation);
        Assert.Equal((1, ""), await RunAsync(ingest, "promote", "a", "--wait"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Promote_with_wait_promotes_once_if_an_outage_follows_the_commit(bool losesResponse)
    {
        var (promotions, polls) = (0, 0);
        await using var ingest = CreateFakeIngest();
        ingest.MapPost($"{Path}/a/promotion", (HttpResponse response) => ++promotions > 1 ? Results.Conflict()
            : losesResponse ? Unavailable(response)
            : JsonResponse("""{"name":"a","state":"live","points":"waiting"}"""));
        ingest.MapGet($"{Path}/a", (HttpResponse response) =>
            ++polls == 1 ? Unavailable(response) : JsonResponse("""{"name":"a","state":"live","points":"written"}""")
        );
        await ingest.StartAsync(Cancellation);

        Assert.Equal((0, 1), ((await RunAsync(ingest, "promote", "a", "--wait")).Code, promotions));

        static IResult Unavailable(HttpResponse response)
        {
            response.Headers.RetryAfter = "1";
            return Results.StatusCode(StatusCodes.Status503ServiceUnavailable);
        }
    }

    [Fact]
    public async Task Commands_with_wait_fail_if_the_replay_cannot_make_progress()
    {
        await using var ingest = CreateFakeIngest();
        const string blocked =
            """{"name":"a","state":"running","passed":70000,"left":1,"left_s":0,"error":"rows were dropped by age"}""";
        ingest.MapPost(Path, () => JsonResponse(blocked));
        ingest.MapGet($"{Path}/a", () => JsonResponse(blocked));
        ingest.MapPost($"{Path}/a/promotion", (HttpResponse response) =>
        {
            response.Headers.RetryAfter = "1";
            return Results.StatusCode(StatusCodes.Status409Conflict);
        });
        ingest.MapDelete($"{Path}/a", () => JsonResponse("""{"name":"a","state":"discarding"}"""));
        ingest.MapGet(Path, () =>
            JsonResponse("""{"replays":[{"name":"a","state":"discarding","error":"somebody owns a table"}]}""")
        );
        await ingest.StartAsync(Cancellation);
        Assert.Equal((1, ""), await RunAsync(ingest, "start", "--name", "a", "--wait"));
        Assert.Equal((1, ""), await RunAsync(ingest, "promote", "a", "--wait"));
        Assert.Equal(1, (await RunAsync(ingest, "discard", "a", "--wait")).Code);
    }

    static WebApplication CreateFakeIngest()
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        builder.Logging.ClearProviders();
        return builder.Build();
    }

    static IResult JsonResponse(string json) => Results.Text(json, "application/json");

    static Task<(int Code, string Output)> RunAsync(WebApplication ingest, params string[] arguments) =>
        CommandLineTests.RunAsync(new Uri(ingest.Urls.Single()), ["replay", .. arguments]);
}
