using System.Net;
using System.Net.Http.Headers;
using Pipeline.Contracts.Tls;
using Pipeline.Hosting.Access;
using Pipeline.Hosting.Lifetime;
using Pipeline.Operations.Audit;

namespace Pipeline.Cli.Api;

/// <summary>The commands' HTTP client for the Ingest API.</summary>
/// <param name="urlOption">The name of the option that sets the address, for error messages.</param>
sealed class IngestApi(Uri address, string? key, string urlOption) : IDisposable
{
    public const string DefaultUrl = "http://127.0.0.1:8080",
        KeyHeader = "X-API-Key";

    const string UrlVariable = "INGEST_URL",
        KeyVariable = "PIPELINE_API_KEY",
        KeyFileVariable = KeyVariable + "_FILE";

    const string KeysPath = "api/v1/ops/keys";

    public static readonly Option<string> Url = new("--url")
    {
        Description = $"The address of Ingest. Default: ${UrlVariable}, or {DefaultUrl} if that is not set",
    };

    /// <summary>Ingest's address in <c>pipeline connect</c>, where <c>--url</c> can mean an annotation tool.</summary>
    public static readonly Option<string> IngestUrl = new("--ingest-url") { Description = Url.Description };

    public static readonly Option<string> Tenant = new("--tenant")
    {
        Description = "The tenant to use if your key covers all tenants. Default: the key's tenant, or 'default'",
    };

    static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(10);

    readonly HttpClient _http = CreateClient(address, key);

    static HttpClient CreateClient(Uri address, string? key)
    {
        var http = new HttpClient(new ConnectErrors(new SocketsHttpHandler { ConnectTimeout = ConnectTimeout }))
        {
            BaseAddress = address,
            Timeout = Timeout.InfiniteTimeSpan,
            DefaultRequestHeaders =
            {
                { AuditFilter.OperatorHeader, OperatorName },
                { HostNameCheck.ClientHeader, "cli" },
            },
        };
        if (key is { Length: > 0 })
            http.DefaultRequestHeaders.Add(KeyHeader, key);
        return http;
    }

    /// <summary>Reads the API key from the environment, because other users can see a command line.</summary>
    /// <returns>False, after printing an error, if the key is malformed or its file can't be read.</returns>
    public static bool TryReadKey(out string? key)
    {
        key = ProcessContext.Current.GetEnvironmentVariable(KeyVariable);
        var file = ProcessContext.Current.GetEnvironmentVariable(KeyFileVariable);
        try
        {
            key = (string.IsNullOrEmpty(file) ? key : File.ReadAllText(file))?.Trim();
            if (key is null || key.All(c => c is >= ' ' and <= '~'))
                return true;
            Console.Error.WriteLine(
                $"pipeline: the key in ${(string.IsNullOrEmpty(file) ? KeyVariable : KeyFileVariable)} must be one line of ASCII characters"
            );
            return false;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            Console.Error.WriteLine($"pipeline: cannot read ${KeyFileVariable}: {TerminalText.Escape(e.Message)}");
            return false;
        }
    }

    /// <summary>The operator's name for the audit log. It is sent in a header, so it must be ASCII.</summary>
    public static string OperatorName =>
        new([.. $"{Environment.UserName}@{Environment.MachineName}".Select(c => c is > ' ' and <= '~' ? c : '?')]);

    public static string GetAddress(ParseResult parsed) =>
        parsed.GetValue(IngestUrl)
        ?? parsed.GetValue(Url)
        ?? ProcessContext.Current.GetEnvironmentVariable(UrlVariable)
        ?? DefaultUrl;

    /// <summary>Runs a command with an API client. If a request fails, prints a one-line error.</summary>
    public static async Task<int> RunAsync(ParseResult parsed, Func<IngestApi, Task<int>> run)
    {
        var text = GetAddress(parsed);
        var urlOption = parsed.CommandResult.Command.Options.Contains(Url) ? Url.Name : IngestUrl.Name;
        if (
            !Uri.TryCreate(text.TrimEnd('/') + "/", UriKind.Absolute, out var address)
            || address.Scheme is not ("http" or "https")
        )
        {
            Console.Error.WriteLine(
                $"pipeline: {TerminalText.RedactUrl(text)} is not an http or https URL. Check {urlOption} or {UrlVariable}."
            );
            return CommandLine.UsageError;
        }
        if (!TryReadKey(out var key))
            return CommandLine.UsageError;
        using var api = new IngestApi(address, key, urlOption);
        try
        {
            return await run(api);
        }
        catch (CommandFailedException e)
        {
            Console.Error.WriteLine($"pipeline: {TerminalText.Escape(e.Message)}");
            return CommandLine.Failure;
        }
        catch (Exception e) when (DescribeFailure(e) is { } failure)
        {
            Console.Error.WriteLine(
                $"pipeline: no response from Ingest at {TerminalText.RedactUrl($"{address}")}: {TerminalText.Escape(failure)}. Check that it is running, or set its address with {urlOption} or {UrlVariable}."
            );
            return CommandLine.NoResponse;
        }
    }

    /// <returns>Null if the exception is not about the connection or the response.</returns>
    static string? DescribeFailure(Exception e) =>
        e switch
        {
            HttpRequestException or HttpIOException => Reason.Of(e).TrimEnd('.'),
            OperationCanceledException { InnerException: TimeoutException } => "the connection timed out",
            // Commands read the expected fields without null checks, so an unexpected response throws one of these.
            JsonException or NullReferenceException or InvalidOperationException or ArgumentNullException =>
                "the server did not return the JSON that this version expects",
            _ => null,
        };

    /// <summary>
    /// Sends a GET request and retries it while the error response has a <c>Retry-After</c> header, so that a brief
    /// outage doesn't abort a command that polls for hours.
    /// </summary>
    public async Task<JsonNode> GetWithRetryAsync(string path, CancellationToken cancellationToken)
    {
        while (true)
            try
            {
                return await GetAsync(path, [], cancellationToken);
            }
            catch (CommandFailedException e) when (e.RetryAfter is { } delay)
            {
                await Task.Delay(delay, cancellationToken);
            }
    }

    public Task<JsonNode> GetAsync(
        string path,
        IEnumerable<KeyValuePair<string, string?>> query,
        CancellationToken cancellationToken
    ) =>
        SendAsync(
            new HttpRequestMessage(HttpMethod.Get, path + QueryString.Create(query.Where(p => p.Value is not null))),
            cancellationToken
        );

    public Task<JsonNode> PostAsync(
        string path,
        IEnumerable<KeyValuePair<string, string?>> query,
        CancellationToken cancellationToken
    ) => PostAsync(path, query, new ByteArrayContent([]), cancellationToken);

    public Task<JsonNode> PostAsync(
        string path,
        IEnumerable<KeyValuePair<string, string?>> query,
        HttpContent body,
        CancellationToken cancellationToken
    ) =>
        SendAsync(
            new HttpRequestMessage(HttpMethod.Post, path + QueryString.Create(query)) { Content = body },
            cancellationToken
        );

    public Task<JsonNode> PutAsync(string path, HttpContent body, CancellationToken cancellationToken) =>
        SendAsync(new HttpRequestMessage(HttpMethod.Put, path) { Content = body }, cancellationToken);

    /// <summary>Applies <see cref="Tenant"/> to the following requests.</summary>
    public async Task SelectTenantAsync(ParseResult parsed, CancellationToken cancellationToken)
    {
        if (parsed.GetValue(Tenant) is not { } tenant)
            return;
        if (tenant.Length == 0 || tenant != tenant.Trim() || tenant.Any(c => c is < ' ' or > '~'))
            throw new CommandFailedException(
                "--tenant must be printable ASCII. For other tenants, use a key of that tenant"
            );
        // If API keys are disabled, Ingest ignores the header, so the request would change the default tenant.
        if (tenant != Topics.DefaultTenant && !await HasRouteAsync(KeysPath, cancellationToken))
            throw new CommandFailedException(
                "--tenant needs an Ingest with Pipeline:Auth:Mode=Keys and operations enabled"
            );
        _http.DefaultRequestHeaders.Add(AccessServices.TenantHeader, tenant);
    }

    public Task<JsonNode> DeleteAsync(string path, CancellationToken cancellationToken) =>
        SendAsync(new HttpRequestMessage(HttpMethod.Delete, path), cancellationToken);

    /// <summary>Streams the response body to <paramref name="output"/>, without a size limit.</summary>
    public async Task<HttpResponseHeaders> DownloadAsync(
        string path,
        IEnumerable<KeyValuePair<string, string?>> query,
        Stream output,
        CancellationToken cancellationToken
    )
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, path + QueryString.Create(query));
        using var response = await _http.SendAsync(
            request,
            HttpCompletionOption.ResponseHeadersRead,
            cancellationToken
        );
        await EnsureSuccessAsync(request, response, cancellationToken);
        await response.Content.CopyToAsync(output, cancellationToken);
        return response.Headers;
    }

    /// <summary>A download for unattended commands. Only a failure of the connection is an <see cref="HttpRequestException"/>.</summary>
    public async Task DownloadAsync(
        string path,
        Stream output,
        TimeSpan idleTimeout,
        CancellationToken cancellationToken
    )
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, path);
        using var response = await ReceiveAsync(
            _http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, cancellationToken)
        );
        var (body, buffer) = (await ReceiveAsync(OpenBodyAsync()), new byte[64 << 10]);
        while (await ReceiveAsync(body.ReadAsync(buffer, cancellationToken).AsTask()) is > 0 and var count)
            await output.WriteAsync(buffer.AsMemory(0, count), cancellationToken);

        async Task<Stream> OpenBodyAsync()
        {
            await EnsureSuccessAsync(request, response, cancellationToken);
            return await response.Content.ReadAsStreamAsync(cancellationToken);
        }

        async Task<T> ReceiveAsync<T>(Task<T> receive)
        {
            try
            {
                return await receive.WaitAsync(idleTimeout, cancellationToken);
            }
            catch (Exception e) when (e is IOException or TimeoutException)
            {
                throw new HttpRequestException(e.Message, e);
            }
        }
    }

    async Task<JsonNode> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        using (request)
        using (var response = await _http.SendAsync(request, cancellationToken))
        {
            await EnsureSuccessAsync(request, response, cancellationToken);
            return JsonNode.Parse(await response.Content.ReadAsStringAsync(cancellationToken))
                ?? throw new JsonException("the response is empty");
        }
    }

    async Task EnsureSuccessAsync(
        HttpRequestMessage request,
        HttpResponseMessage response,
        CancellationToken cancellationToken
    )
    {
        // Reject HTML, so that an export doesn't save a proxy's login page as its result.
        if (response.IsSuccessStatusCode && response.Content.Headers.ContentType?.MediaType == "text/html")
            throw new HttpRequestException("the server returned an HTML page");
        if (response.IsSuccessStatusCode)
            return;
        var message = DescribeError(
            response.StatusCode,
            await response.Content.ReadAsStringAsync(cancellationToken),
            out var problem
        );
        var code = (string?)problem?["code"];
        if (code is "not_found" or "method_not_allowed")
            message = await FindDisabledFeatureAsync(request.RequestUri!.AbsolutePath, cancellationToken) ?? message;
        throw new CommandFailedException(message)
        {
            RetryAfter = response.Headers.RetryAfter?.Delta,
            Status = response.StatusCode,
            Problem = problem,
        };
    }

    /// <summary>
    /// Returns an error message if the path's feature is disabled. Probes other routes to find out, because a disabled
    /// route returns the same error as an unknown path.
    /// </summary>
    async Task<string?> FindDisabledFeatureAsync(string path, CancellationToken cancellationToken)
    {
        const string KeysDisabledMessage =
            "API keys are disabled in this Ingest. Set Pipeline:Auth:Mode=Keys (see docs/secure/api-keys.md)";
        var isKeysRoute = path.Contains(KeysPath, StringComparison.Ordinal);
        if (await HasRouteAsync("api/v1/ops/logs", cancellationToken))
            return isKeysRoute && !await HasRouteAsync(KeysPath, cancellationToken) ? KeysDisabledMessage : null;
        return isKeysRoute
            ? "this Ingest doesn't manage keys. Set Pipeline:Auth:Mode=Keys, and don't set Pipeline:Ingest:Operations=false"
            : "the operations API is disabled in this Ingest. Set Pipeline:Ingest:Operations=true on an instance that only operators can reach";
    }

    public async Task<bool> HasRouteAsync(string path, CancellationToken cancellationToken)
    {
        using var response = await _http.GetAsync(new Uri(path, UriKind.Relative), cancellationToken);
        return response.StatusCode != HttpStatusCode.NotFound;
    }

    string DescribeError(HttpStatusCode status, string text, out JsonObject? problem)
    {
        problem = null;
        string? code = null,
            detail = null;
        try
        {
            if (JsonNode.Parse(text) is JsonObject body)
                (code, detail, problem) = ((string?)body["code"], (string?)body["detail"], body);
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException)
        {
            // The body is not an Ingest error. It may be a proxy's error page.
        }
        if (code == "no_key")
            return $"Ingest requires an API key. Set ${KeyVariable} to the key, or ${KeyFileVariable} to a file that contains it";
        return detail is null
            ? $"Ingest or a proxy returned status {(int)status} without details. Check {urlOption} or {UrlVariable}."
            : $"{detail} ({(int)status} {code})";
    }

    public void Dispose() => _http.Dispose();
}

/// <summary>Thrown if Ingest returns an error or a command can't proceed. The command exits with code 1.</summary>
sealed class CommandFailedException(string message) : Exception(message)
{
    /// <summary>The delay after which the request may be retried, or null if it shouldn't be retried.</summary>
    public TimeSpan? RetryAfter { get; init; }

    public HttpStatusCode? Status { get; init; }

    /// <summary>The body of Ingest's error response, if it had one.</summary>
    public JsonObject? Problem { get; init; }
}
