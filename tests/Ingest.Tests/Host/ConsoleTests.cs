using System.IO.Compression;
using System.Net;
using System.Text.RegularExpressions;
using Pipeline.Ingest.Tests.Access;
using Pipeline.Support.Http;

namespace Pipeline.Ingest.Tests.Host;

/// <summary>How the console's files are served. src/Console/tests covers its pages.</summary>
public sealed class ConsoleTests
{
    const string BrowserAccept = "text/html,application/xhtml+xml,application/xml;q=0.9,*/*;q=0.8";

    static readonly HttpClient Http = new(new SocketsHttpHandler { AllowAutoRedirect = false });

    [Fact]
    public async Task A_browser_without_a_key_is_sent_from_the_root_to_the_console()
    {
        using var response = await GetAsync((await GuardedIngest.GetAsync()).Http, "/", ("Accept", BrowserAccept));

        Assert.Equal((HttpStatusCode.Found, "./console"), (response.StatusCode, $"{response.Headers.Location}"));
        Assert.Contains("Accept", response.Headers.Vary);
    }

    [Theory]
    [InlineData("*/*", "curl/8.5.0")]
    [InlineData("application/json, text/html", "axios/1.7.0")]
    [InlineData("text/html;q=0.1, application/json", "Mozilla/5.0")]
    [InlineData("text/html, application/json", "Mozilla/5.0")]
    [InlineData("text/html, image/gif, image/jpeg, *; q=.2, */*; q=.2", "Java/17.0.9")]
    public async Task A_program_still_gets_JSON_at_the_root(string accept, string agent)
    {
        using var response = await GetAsync(
            (await SharedHost.GetAsync()).Http,
            "/",
            ("Accept", accept),
            ("User-Agent", agent)
        );

        Assert.Equal("pipeline", (await TestResponse.ReadAsync(response)).Json.GetProperty("name").GetString());
    }

    [Theory]
    [InlineData("/console")]
    [InlineData("/console/")]
    [InlineData("/console/people?project=a%2Fb")]
    public async Task Every_address_of_the_page_finds_its_files_and_has_a_strict_policy(string path)
    {
        var host = (await GuardedIngest.GetAsync()).Http;
        using var response = await GetAsync(host, path);

        var policy = Assert.Single(response.Headers.GetValues("Content-Security-Policy"));
        Assert.StartsWith("default-src 'none';", policy);
        Assert.Contains("; connect-src 'self';", policy);
        Assert.DoesNotContain("unsafe", policy);
        var links = Regex.Matches(await response.Content.ReadAsStringAsync(), "(?:src|href)=\"([^\"]+)\"");
        Assert.Equal(3, links.Count);
        foreach (Match link in links)
        {
            using var file = await Http.GetAsync(new Uri(response.RequestMessage!.RequestUri!, link.Groups[1].Value));
            Assert.Equal(HttpStatusCode.OK, file.StatusCode);
            Assert.NotEqual("text/html", file.Content.Headers.ContentType!.MediaType);
        }
    }

    [Fact]
    public async Task A_file_is_compressed_on_request_and_not_sent_twice()
    {
        var host = (await GuardedIngest.GetAsync()).Http;
        using var plain = await GetAsync(host, "/console/console.js");
        using var compressed = await GetAsync(host, "/console/console.js", ("Accept-Encoding", "br, gzip"));
        using var again = await GetAsync(host, "/console/console.js", ("If-None-Match", $"{plain.Headers.ETag}"));
        using var missing = await GetAsync(host, "/console/missing.js");

        using var reader = new StreamReader(
            new GZipStream(await compressed.Content.ReadAsStreamAsync(), CompressionMode.Decompress)
        );
        Assert.Equal(await plain.Content.ReadAsStringAsync(), await reader.ReadToEndAsync());
        Assert.Equal((HttpStatusCode.NotModified, HttpStatusCode.NotFound), (again.StatusCode, missing.StatusCode));
    }

    [Fact]
    public async Task The_me_route_returns_the_scopes_and_bounds_of_a_key()
    {
        var ingest = await GuardedIngest.GetAsync();
        var me = (await ingest.GetAsync("/api/v1/me", await ingest.KeyAsync("reader", "acme", "ada"))).Json;

        Assert.Equal(["figures"], me.GetProperty("scopes").EnumerateArray().Select(scope => scope.GetString()));
        Assert.Equal(("acme", "ada"), (me.GetProperty("tenant").GetString(), me.GetProperty("user_id").GetString()));
        Assert.False(me.GetProperty("all_tenants").GetBoolean());
        Assert.True(me.GetProperty("requires_key").GetBoolean());
    }

    [Fact]
    public async Task Without_keys_a_caller_has_every_scope_and_no_name()
    {
        var me = (await (await SharedHost.GetAsync()).GetAsync("/api/v1/me")).Json;

        Assert.Equal(9, me.GetProperty("scopes").GetArrayLength());
        Assert.Null(me.GetProperty("name").GetString());
        Assert.False(me.GetProperty("requires_key").GetBoolean());
    }

    static async Task<HttpResponseMessage> GetAsync(
        HttpClient host,
        string path,
        params (string Name, string Value)[] headers
    )
    {
        var request = new HttpRequestMessage(HttpMethod.Get, new Uri(host.BaseAddress!, path));
        foreach (var (name, value) in headers)
            request.Headers.TryAddWithoutValidation(name, value);
        return await Http.SendAsync(request);
    }
}
