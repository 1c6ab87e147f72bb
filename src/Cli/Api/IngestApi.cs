using System.CommandLine;
using System.Net;
using System.Net.Http.Headers;
using System.Text.Json;
using System.Text.Json.Nodes;
using Pipeline.Contracts;
using Pipeline.Contracts.Tls;
using Pipeline.Hosting;
using Pipeline.Hosting.Access;
using Pipeline.Operations.Audit;

namespace Pipeline.Cli.Api;

/// <summary>The commands' HTTP client for the Ingest API.</summary>
/// <param name="flag">The name of the option that sets the address, for error messages.</param>
sealed class IngestApi(Uri address, string? key, string flag) : IDisposable
{
    public const string Default = "http://127.0.0.1:8080",
        KeyHeader = "X-API-Key";

    const string Variable = "INGEST_URL",
        KeyVariable = "PIPELINE_API_KEY",
        KeyFileVariable = KeyVariable + "_FILE";

    const string KeysPath = "api/v1/ops/keys";

    public static readonly Option<string> Url = new("--url")
    {
        Description = $"The address of Ingest. Default: ${Variable}, or {Default} if that is not set",
    };

    /// <summary>The option for <c>pipeline connect</c>, whose <c>--url</c> can be the address of a tool.</summary>
    public static readonly Option<string> IngestUrl = new("--ingest-url") { Description = Url.Description };

    public static readonly Option<string> Tenant = new("--tenant")
    {
        Description = "The tenant to use if your key covers all tenants. Default: the key's tenant, or 'default'",
    };

    static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(10);

    readonly HttpClient _http = Client(address, key);

    static HttpClient Client(Uri address, string? key)
    {
        var http = new HttpClient(new ConnectErrors(new SocketsHttpHandler { ConnectTimeout = ConnectTimeout }))
        {
            BaseAddress = address,
            Timeout = Timeout.InfiniteTimeSpan,
            DefaultRequestHeaders = { { AuditFilter.OperatorHeader, Operator } },
        };
        if (key is { Length: > 0 })
            http.DefaultRequestHeaders.Add(KeyHeader, key);
        return http;
    }

    /// <summary>Reads the API key from the environment, because other users can see a command line.</summary>
    /// <returns>False, after printing an error, if the key is malformed or its file can't be read.</returns>
    public static bool TryKey(out string? key)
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
            Console.Error.WriteLine($"pipeline: cannot read ${KeyFileVariable}: {Shown.Line(e.Message)}");
            return false;
        }
    }

    /// <summary>The name that the audit log records for changes. It is sent in a header, so it must be ASCII.</summary>
    public static string Operator =>
        new([.. $"{Environment.UserName}@{Environment.MachineName}".Select(c => c is > ' ' and <= '~' ? c : '?')]);

    public static string Address(ParseResult parsed) =>
        parsed.GetValue(IngestUrl)
        ?? parsed.GetValue(Url)
        ?? ProcessContext.Current.GetEnvironmentVariable(Variable)
        ?? Default;

    /// <summary>Runs a command with an API client. If a request fails, prints a one-line error.</summary>
    public static async Task<int> AskAsync(ParseResult parsed, Func<IngestApi, Task<int>> ask)
    {
        var text = Address(parsed);
        var flag = parsed.CommandResult.Command.Options.Contains(Url) ? Url.Name : IngestUrl.Name;
        if (!Addresses.TryRead(text.TrimEnd('/') + "/", out var address) || address.Scheme is not ("http" or "https"))
        {
            Console.Error.WriteLine(
                $"pipeline: {Shown.Address(text)} is not an http or https URL. Check {flag} or {Variable}."
            );
            return CommandLine.WrongUsage;
        }
        if (!TryKey(out var key))
            return CommandLine.WrongUsage;
        using var api = new IngestApi(address, key, flag);
        try
        {
            return await ask(api);
        }
        catch (RefusedException e)
        {
            Console.Error.WriteLine($"pipeline: {Shown.Line(e.Message)}");
            return CommandLine.Refused;
        }
        catch (Exception e) when (Failure(e) is { } failure)
        {
            Console.Error.WriteLine(
                $"pipeline: no response from Ingest at {Shown.Address($"{address}")}: {Shown.Line(failure)}. Check that it is running, or set its address with {flag} or {Variable}."
            );
            return CommandLine.NoAnswer;
        }
    }

    /// <returns>Null if the exception is not about the connection or the response.</returns>
    static string? Failure(Exception e) =>
        e switch
        {
            HttpRequestException or HttpIOException => Reason.Of(e).TrimEnd('.'),
            OperationCanceledException { InnerException: TimeoutException } => "the connection timed out",
            // Commands read the fields that Ingest always returns without checking for them.
            JsonException or NullReferenceException or InvalidOperationException or ArgumentNullException =>
                "the server did not return the JSON that this version expects",
            _ => null,
        };

    /// <summary>
    /// Sends a GET request and retries it while the error response has a <c>Retry-After</c> header, so that a brief
    /// outage doesn't abort a command that polls for hours.
    /// </summary>
    public async Task<JsonNode> WaitForAsync(string path, CancellationToken stop)
    {
        while (true)
            try
            {
                return await GetAsync(path, [], stop);
            }
            catch (RefusedException e) when (e.RetryAfter is { } soon)
            {
                await Task.Delay(soon, stop);
            }
    }

    public Task<JsonNode> GetAsync(
        string path,
        IEnumerable<KeyValuePair<string, string?>> query,
        CancellationToken stop
    ) =>
        SendAsync(
            new HttpRequestMessage(HttpMethod.Get, path + QueryString.Create(query.Where(p => p.Value is not null))),
            stop
        );

    public Task<JsonNode> PostAsync(
        string path,
        IEnumerable<KeyValuePair<string, string?>> query,
        HttpContent body,
        CancellationToken stop
    ) => SendAsync(new HttpRequestMessage(HttpMethod.Post, path + QueryString.Create(query)) { Content = body }, stop);

    public Task<JsonNode> PutAsync(string path, HttpContent body, CancellationToken cancellationToken) =>
        SendAsync(new HttpRequestMessage(HttpMethod.Put, path) { Content = body }, cancellationToken);

    /// <summary>Applies <see cref="Tenant"/> to the following requests.</summary>
    public async Task SelectTenantAsync(ParseResult parsed, CancellationToken cancellationToken)
    {
        if (parsed.GetValue(Tenant) is not { } tenant)
            return;
        if (tenant.Length == 0 || tenant != tenant.Trim() || tenant.Any(c => c is < ' ' or > '~'))
            throw new RefusedException("--tenant must be printable ASCII. For other tenants, use a key of that tenant");
        // Without keys Ingest ignores the header, and the request would change the default tenant instead.
        if (tenant != Topics.DefaultTenant && !await ServesAsync(KeysPath, cancellationToken))
            throw new RefusedException("--tenant needs an Ingest with Pipeline:Auth:Mode=Keys and operations enabled");
        _http.DefaultRequestHeaders.Add(AccessServices.TenantHeader, tenant);
    }

    public Task<JsonNode> DeleteAsync(string path, CancellationToken stop) =>
        SendAsync(new HttpRequestMessage(HttpMethod.Delete, path), stop);

    /// <summary>Streams the response body to <paramref name="output"/>, without a size limit.</summary>
    public async Task<HttpResponseHeaders> CopyAsync(
        string path,
        IEnumerable<KeyValuePair<string, string?>> query,
        Stream output,
        CancellationToken stop
    )
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, path + QueryString.Create(query));
        using var answer = await _http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, stop);
        await AcceptAsync(request, answer, stop);
        await answer.Content.CopyToAsync(output, stop);
        return answer.Headers;
    }

    async Task<JsonNode> SendAsync(HttpRequestMessage request, CancellationToken stop)
    {
        using (request)
        using (var answer = await _http.SendAsync(request, stop))
        {
            await AcceptAsync(request, answer, stop);
            return JsonNode.Parse(await answer.Content.ReadAsStringAsync(stop))
                ?? throw new JsonException("the response is empty");
        }
    }

    async Task AcceptAsync(HttpRequestMessage request, HttpResponseMessage answer, CancellationToken stop)
    {
        // Otherwise an export would save a proxy's login page as the table.
        if (answer.IsSuccessStatusCode && answer.Content.Headers.ContentType?.MediaType == "text/html")
            throw new HttpRequestException("the server returned an HTML page");
        if (answer.IsSuccessStatusCode)
            return;
        var why = Why(answer.StatusCode, await answer.Content.ReadAsStringAsync(stop), out var code);
        if (code is "not_found" or "method_not_allowed")
            why = await FindDisabledFeatureAsync(request.RequestUri!.AbsolutePath, stop) ?? why;
        throw new RefusedException(why) { RetryAfter = answer.Headers.RetryAfter?.Delta };
    }

    /// <summary>Probes other routes, because a disabled route returns the same error as an unknown path.</summary>
    async Task<string?> FindDisabledFeatureAsync(string path, CancellationToken cancellationToken)
    {
        const string KeysOff =
            "API keys are disabled in this Ingest. Set Pipeline:Auth:Mode=Keys (see docs/guides/access.md)";
        var isAboutKeys = path.Contains(KeysPath, StringComparison.Ordinal);
        if (await ServesAsync("api/v1/ops/logs", cancellationToken))
            return isAboutKeys && !await ServesAsync(KeysPath, cancellationToken) ? KeysOff : null;
        return isAboutKeys
            ? "this Ingest doesn't manage keys. Set Pipeline:Auth:Mode=Keys, and don't set Pipeline:Ingest:Operations=false"
            : "the operations API is disabled in this Ingest. Set Pipeline:Ingest:Operations=true on an instance that only operators can reach";
    }

    public async Task<bool> ServesAsync(string path, CancellationToken cancellationToken)
    {
        using var response = await _http.GetAsync(new Uri(path, UriKind.Relative), cancellationToken);
        return response.StatusCode != HttpStatusCode.NotFound;
    }

    string Why(HttpStatusCode status, string text, out string? code)
    {
        code = null;
        string? detail = null;
        try
        {
            if (JsonNode.Parse(text) is JsonObject problem)
                (code, detail) = ((string?)problem["code"], (string?)problem["detail"]);
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException)
        {
            // The body is not an Ingest error. It may be a proxy's error page.
        }
        if (code == "no_key")
            return $"Ingest requires an API key. Set ${KeyVariable} to the key, or ${KeyFileVariable} to a file that contains it";
        return detail is null
            ? $"Ingest or a proxy returned status {(int)status} without details. Check {flag} or {Variable}."
            : $"{detail} ({(int)status} {code})";
    }

    public void Dispose() => _http.Dispose();
}

/// <summary>Thrown if Ingest returns an error or a command can't proceed. The command exits with code 1.</summary>
sealed class RefusedException(string message) : Exception(message)
{
    /// <summary>The delay after which the request may be retried, or null if it shouldn't be retried.</summary>
    public TimeSpan? RetryAfter { get; init; }
}
