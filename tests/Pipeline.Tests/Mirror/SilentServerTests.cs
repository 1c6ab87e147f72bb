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
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_download_fails_if_the_server_goes_silent(bool startsBody)
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        builder.Logging.ClearProviders();
        await using var server = builder.Build();
        var testEnded = new TaskCompletionSource();
        server.MapGet("/day", async (HttpResponse response) =>
        {
            if (startsBody)
                await response.WriteAsync("PAR1", Cancellation);
            await testEnded.Task;
        });
        await server.StartAsync(Cancellation);
        using var api = new IngestApi(new Uri(server.Urls.Single()), key: null, "--url");

        var failure = await Record.ExceptionAsync(() =>
            api.DownloadAsync("day", Stream.Null, TimeSpan.FromSeconds(1), Cancellation)
        );
        testEnded.SetResult();

        Assert.IsType<TimeoutException>(Assert.IsType<HttpRequestException>(failure).InnerException);
    }
}
