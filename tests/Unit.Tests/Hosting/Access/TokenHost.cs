using System.Buffers.Text;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json.Nodes;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Pipeline.Hosting.Access;

namespace Pipeline.Unit.Tests.Hosting.Access;

/// <summary>An OpenID Connect issuer on loopback, and a host that accepts its tokens.</summary>
sealed class TokenHost : IAsyncDisposable
{
    public static readonly RSA[] Keys = [RSA.Create(2048), RSA.Create(2048)];

    readonly HttpClient _http = new();
    readonly CollectingLogger<TokenLog> _log = new();
    readonly WebApplication _issuer = NewBuilder().Build();
    WebApplication? _host;

    public string Issuer { get; private set; } = "";

    /// <summary>The index of the only key that the issuer publishes.</summary>
    public int PublishedKey { get; set; }

    public IReadOnlyCollection<string> Log => _log.Lines;

    /// <param name="issuerPath">What follows the origin in the issuer's name.</param>
    /// <param name="settings">Below <c>Pipeline:Auth</c>. The issuer and key settings hold only the URL's path.</param>
    public static async Task<TokenHost> StartAsync(string issuerPath, Dictionary<string, string> settings)
    {
        var test = new TokenHost();
        test._issuer.MapGet($"{issuerPath.TrimEnd('/')}/.well-known/openid-configuration", () =>
            new { issuer = test.Issuer, jwks_uri = $"{test._issuer.Urls.Single()}/any/discovery/keys" }
        );
        test._issuer.MapGet("{tenant}/discovery/keys", () => new { keys = new[] { Jwk(test.PublishedKey) } });
        await test._issuer.StartAsync();
        var origin = test._issuer.Urls.Single();
        test.Issuer = origin + issuerPath;

        var builder = NewBuilder();
        builder.Configuration.AddInMemoryCollection(
            settings
                .Append(new("Mode", "Keys"))
                .ToDictionary(
                    s => $"Pipeline:Auth:{s.Key}",
                    string? (s) => s.Key is "JwtIssuer" or "JwtKeys" ? origin + s.Value : s.Value
                )
        );
        builder.Services.AddSingleton(TimeProvider.System).AddSingleton<ILogger<TokenLog>>(test._log);
        builder.AddAccess(_ => new KeySource(
            _ => Task.FromResult<IEnumerable<AccessKey>>([]),
            (_, _) => Task.CompletedTask,
            (_, _) => Task.CompletedTask
        ));
        test._host = builder.Build();
        test._host.UseAccess();
        test._host.MapGet("/", (HttpContext http) => $"{Rights.Names(http.Caller().Scopes)} in {http.Caller().Tenant}")
            .Needs(Scope.Figures);
        await test._host.StartAsync();
        return test;
    }

    /// <param name="claims">JSON members with single quotes. They replace the default issuer and expiry.</param>
    public string Token(string claims, int key = 0, string? keyId = null)
    {
        var payload = JsonNode.Parse($"{{{claims.Replace('\'', '"')}}}")!.AsObject();
        payload.TryAdd("iss", Issuer);
        payload.TryAdd("exp", DateTimeOffset.UtcNow.AddHours(1).ToUnixTimeSeconds());
        var header = new JsonObject { ["alg"] = "RS256", ["kid"] = keyId ?? $"key{key}" };
        var signed = $"{Encode(header)}.{Encode(payload)}";
        var signature = Keys[key]
            .SignData(Encoding.ASCII.GetBytes(signed), HashAlgorithmName.SHA256, RSASignaturePadding.Pkcs1);
        return $"{signed}.{Base64Url.EncodeToString(signature)}";
    }

    /// <returns>The caller's scopes and tenant, or the error code.</returns>
    public async Task<string> SendAsync(string token)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, _host!.Urls.Single());
        request.Headers.Authorization = new("Bearer", token);
        using var response = await _http.SendAsync(request);
        var text = await response.Content.ReadAsStringAsync();
        return response.IsSuccessStatusCode ? text : (string)JsonNode.Parse(text)!["code"]!;
    }

    public Task StopIssuerAsync() => _issuer.StopAsync();

    public async ValueTask DisposeAsync()
    {
        _http.Dispose();
        await _host!.DisposeAsync();
        await _issuer.DisposeAsync();
    }

    static WebApplicationBuilder NewBuilder()
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        return builder;
    }

    static object Jwk(int key)
    {
        var rsa = Keys[key].ExportParameters(includePrivateParameters: false);
        var (n, e) = (Base64Url.EncodeToString(rsa.Modulus), Base64Url.EncodeToString(rsa.Exponent));
        return new
        {
            kty = "RSA",
            use = "sig",
            kid = $"key{key}",
            n,
            e,
        };
    }

    static string Encode(JsonNode json) => Base64Url.EncodeToString(Encoding.UTF8.GetBytes(json.ToJsonString()));
}
