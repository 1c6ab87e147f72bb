using Pipeline.Hosting.Access;

namespace Pipeline.Unit.Tests.Hosting.Access;

public sealed class CompanySignInOptionsTests
{
    [Theory]
    [InlineData("https://id.example/realms/acme", "console", "openid api://pipeline/access", "")]
    [InlineData("http://127.0.0.1:1", "console", "openid", "")]
    [InlineData("urn:acme", "", "openid profile", "")]
    [InlineData("urn:acme", "console", "openid", "JwtIssuer")]
    [InlineData(null, "console", "openid", "JwtIssuer")]
    [InlineData("http://id.example", "console", "openid", "JwtIssuer")]
    [InlineData("http://[::1]:1", "console", "openid", "JwtIssuer")]
    [InlineData("https://user:secret@id.example", "console", "openid", "JwtIssuer")]
    [InlineData("https://id.example", "console ", "openid", "ConsoleClientId")]
    [InlineData("https://id.example", null, "openid email", "ConsoleClientId")]
    [InlineData("https://id.example", "console", "openid,profile", "ConsoleScopes")]
    [InlineData("https://id.example", "console", "openid \"profile\"", "ConsoleScopes")]
    public void Company_sign_in_names_the_invalid_setting(string? issuer, string? client, string scopes, string invalid)
    {
        var options = new AuthOptions
        {
            Mode = AuthMode.Keys,
            JwtIssuer = issuer,
            JwtAudience = "pipeline",
            JwtKeys = "keys.json",
            ConsoleClientId = client,
            ConsoleScopes = scopes,
        };

        var settings = options.Validate(new(options)).SelectMany(error => error.MemberNames).Distinct();

        Assert.Equal(invalid, string.Join(' ', settings));
    }

    [Fact]
    public void An_empty_user_or_project_claim_is_rejected()
    {
        var options = new AuthOptions
        {
            Mode = AuthMode.Keys,
            JwtIssuer = "https://id.example",
            JwtAudience = "pipeline",
            JwtUserClaim = "",
            JwtProjectClaim = " ",
        };

        Assert.Equal(
            ["JwtUserClaim", "JwtProjectClaim"],
            options.Validate(new(options)).SelectMany(e => e.MemberNames)
        );
    }
}
