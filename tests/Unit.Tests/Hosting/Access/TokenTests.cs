using System.Text.RegularExpressions;
using Pipeline.Hosting.Access;

namespace Pipeline.Unit.Tests.Hosting.Access;

public sealed class TokenTests
{
    const string Reader = "'aud': 'pipeline', 'tenant': 'acme', 'role': 'reader'",
        Accepted = "figures in acme";

    [Theory]
    [InlineData(
        "Keycloak",
        1,
        """
            'aud': ['pipeline', 'account'], 'azp': 'web', 'scope': 'profile email',
            'realm_access': {'roles': ['default-roles-acme', 'offline_access', 'admin']},
            'resource_access': {'wiki': {'roles': ['admin']}, 'pipeline': {'roles': ['reader']}}
            """
    )]
    [InlineData(
        "Microsoft Entra ID",
        1,
        "'ver': '2.0', 'aud': 'CLIENT_ID', 'tid': 'TENANT_ID', 'roles': ['Pipeline.Reader']"
    )]
    [InlineData(
        "Microsoft Entra ID",
        2,
        "'ver': '1.0', 'aud': 'api://CLIENT_ID', 'tid': 'TENANT_ID', 'roles': ['Pipeline.Reader']"
    )]
    [InlineData(
        "Auth0",
        1,
        """
            'aud': ['https://pipeline.example.com', 'https://acme.example/userinfo'], 'sub': 'auth0|123',
            'scope': 'openid admin', 'permissions': ['read:statistics', 'admin']
            """
    )]
    public async Task The_documented_settings_accept_an_issuers_stock_token(string issuer, int blocks, string claims)
    {
        var page = await File.ReadAllTextAsync(Path.Combine(Repository.Root, "docs/secure/identity-provider.md"));
        var settings = new Dictionary<string, string>();
        foreach (var block in page.Split($"## {issuer}\n")[1].Split("```sh").Skip(1).Take(blocks))
        foreach (Match line in Regex.Matches(block, @"export Pipeline__Auth__(\w+)=(\S+)"))
        {
            var (name, value) = (
                line.Groups[1].Value.Replace("__", ":", StringComparison.Ordinal),
                line.Groups[2].Value
            );
            settings[name] = name is "JwtIssuer" or "JwtKeys" ? new Uri(value).AbsolutePath : value;
        }
        await using var host = await TokenHost.StartAsync(settings["JwtIssuer"], settings);
        Assert.Equal("figures in default", await host.SendAsync(host.Token(claims)));
        Assert.Empty(host.Log);
    }

    [Fact]
    public async Task A_rotated_key_works_at_once_and_replaces_the_withdrawn_key()
    {
        await using var host = await StartAsync();
        Assert.Equal(Accepted, await host.SendAsync(host.Token(Reader)));
        host.PublishedKey = 1;
        Assert.Equal(Accepted, await host.SendAsync(host.Token(Reader, key: 1)));
        Assert.Equal("wrong_token", await host.SendAsync(host.Token(Reader)));
    }

    [Fact]
    public async Task Known_keys_stay_valid_while_the_issuer_is_down()
    {
        await using var host = await StartAsync();
        Assert.Equal(Accepted, await host.SendAsync(host.Token(Reader)));
        await host.StopIssuerAsync();
        Assert.Equal("wrong_token", await host.SendAsync(host.Token(Reader, key: 1)));
        Assert.Equal(Accepted, await host.SendAsync(host.Token(Reader)));
        Assert.Contains(host.Log, line => line.Contains("keys can't be read", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("/typo", "404")]
    [InlineData("/realm/", "names the issuer")]
    public async Task A_failed_discovery_is_logged_and_clients_are_told_to_retry(string configured, string reason)
    {
        await using var host = await StartAsync(configured);
        var issuer = new Uri(new Uri(host.Issuer), configured);
        Assert.Equal("issuer_unavailable", await host.SendAsync(host.Token($"{Reader}, 'iss': '{issuer}'")));
        Assert.Contains(reason, Assert.Single(host.Log), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Each_rejection_is_logged_with_its_reason_and_without_the_token()
    {
        await using var host = await StartAsync();
        foreach (
            var (token, code, reason) in new[]
            {
                (host.Token($"{Reader}, 'exp': 1000"), "wrong_token", "expired"),
                (host.Token($"{Reader}, 'nbf': 4000000000, 'exp': 4000000060"), "wrong_token", "'nbf'"),
                (host.Token($"{Reader}, 'iss': 'other'"), "wrong_token", "JwtIssuer). Found: other"),
                (host.Token("'aud': 'account'"), "wrong_token", "JwtAudience). Found: account"),
                (host.Token("'aud': ['wiki', 'account']"), "wrong_token", "wiki, account"),
                (host.Token(Reader, key: 1), "wrong_token", "signing key"),
                (host.Token(Reader, key: 1, keyId: "key0"), "wrong_token", "signature"),
                ("opaque-token", "wrong_token", "not a signed JWT"),
                (host.Token("'aud': 'pipeline', 'role': 'reader'"), "wrong_token", "claim 'tenant'"),
                (host.Token("'aud': 'pipeline', 'tenant': 'acme'"), "scope_missing", "no claim 'role'"),
                (
                    host.Token("'aud': 'pipeline', 'tenant': 'acme', 'role': ['Billing Admin']"),
                    "scope_missing",
                    "Billing Admin"
                ),
            }
        )
        {
            var before = host.Log.Count;
            Assert.Equal((reason, code), (reason, await host.SendAsync(token)));
            var line = Assert.Single(host.Log.Skip(before));
            Assert.Contains(reason, line, StringComparison.Ordinal);
            Assert.All(token.Split('.'), part => Assert.DoesNotContain(part, line, StringComparison.Ordinal));
        }
    }

    [Fact]
    public void Rejections_do_not_flood_the_log()
    {
        var (lines, clock) = (new CollectingLogger<TokenLog>(), new ManualClock(DateTimeOffset.UnixEpoch));
        var log = new TokenLog(lines, clock);
        for (var i = 0; i < 1000; i++)
            log.LogRejection(new("Wrong issuer.", $"{i}\n{new string('x', 10_000)}"));
        Assert.Equal(TokenLog.MaxValuesPerReason, lines.Lines.Count);
        Assert.DoesNotContain(lines.Lines, line => line.Length > 1000 || line.Contains('\n'));
        log.LogRejection(new("Expired."));
        log.LogRejection(new("Expired."));
        Assert.Equal(TokenLog.MaxValuesPerReason + 1, lines.Lines.Count);
        clock.Advance(TimeSpan.FromMinutes(1));
        log.LogRejection(new("Expired."));
        Assert.Equal(TokenLog.MaxValuesPerReason + 2, lines.Lines.Count);
    }

    static Task<TokenHost> StartAsync(string configured = "/realm") =>
        TokenHost.StartAsync("/realm", new() { ["JwtIssuer"] = configured, ["JwtAudience"] = "pipeline" });
}
