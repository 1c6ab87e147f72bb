using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;
using Pipeline.Cli.Api;

namespace Pipeline.Pipeline.Tests.Mirror;

/// <summary>A run that waited forever for a silent server would keep its folder locked.</summary>
public sealed class SilentServerTests
{
    static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(null)]
    [InlineData(StatusCodes.Status200OK)]
    [InlineData(StatusCodes.Status502BadGateway)]
    public async Task A_download_fails_if_the_server_goes_silent(int? statusSent)
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        builder.Logging.ClearProviders();
        await using var server = builder.Build();
        var testEnded = new TaskCompletionSource();
        server.MapGet("/day", async (HttpResponse response) =>
        {
            if (statusSent is { } status)
            {
                response.StatusCode = status;
                await response.WriteAsync("the start of the body", Cancellation);
            }
            await testEnded.Task;
        });
        await server.StartAsync(Cancellation);
        using var api = new IngestApi(new Uri(server.Urls.Single()), key: null, "--url");

        var failure = await Record.ExceptionAsync(() =>
            api.DownloadAsync("day", Stream.Null, TimeSpan.FromSeconds(2), Cancellation)
                .WaitAsync(TimeSpan.FromMinutes(2), Cancellation)
        );
        testEnded.SetResult();

        Assert.IsType<TimeoutException>(Assert.IsType<HttpRequestException>(failure).InnerException);
    }
}
