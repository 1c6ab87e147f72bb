using System.ComponentModel.DataAnnotations;
using System.Text.Json;
using Pipeline.Hosting.Access;

namespace Pipeline.Unit.Tests.Hosting.Access;

public sealed class TokenClaimsTests
{
    [Theory]
    [InlineData("roles", "['Billing Admin']", "none")]
    [InlineData("roles", "['billing,admin', 'operations admin', 'reader,admin', ' admin']", "none")]
    [InlineData("roles", "['/admin', '/staff/admin', 'wiki:admin', 'Wiki.Admin', 'adm\u0131n', '63']", "none")]
    [InlineData("roles", "[['admin'], {'admin': true}, 63, null]", "none")]
    [InlineData("roles", "{'admin': 'admin'}", "none")]
    [InlineData("roles", "['Billing Admin', 'Reader', 'metrics']", "figures, metrics")]
    [InlineData("roles", "'Billing Admin'", "none")]
    [InlineData("roles", "'billing,admin'", "none")]
    [InlineData("roles", "'Operations Admin'", "none")]
    [InlineData("roles", "'Reader Producer'", "events, figures")]
    [InlineData("roles", "'Reader'", "figures")]
    [InlineData("roles", "'reader metrics'", "figures, metrics")]
    [InlineData("roles", "'Reader, Metrics'", "figures, metrics")]
    [InlineData("scope", "'openid reader billing,admin read:admin'", "figures")]
    [InlineData("scope", "'reader,metrics'", "figures, metrics")]
    [InlineData("scp", "'User.Read producer'", "events")]
    [InlineData("scp", "['Billing Admin', 'reader']", "figures")]
    [InlineData("roles", "['team', 'reader']", "figures")]
    [InlineData("roles", "'admin team'", "none")]
    [InlineData("roles", "'admin'", "events, figures, analyses, metrics, operations, keys, team, pay, progress")]
    [InlineData("roles", "['lead', 'Lead', 'client', 'pay', 'progress']", "none")]
    [InlineData("roles", "'reader,lead'", "none")]
    [InlineData("roles", "'Lead Analyst'", "none")]
    [InlineData("roles", "'client admin'", "none")]
    [InlineData("scope", "'lead client pay reader'", "figures")]
    public void Only_a_whole_role_grants_access(string claim, string value, string scopes) =>
        Assert.Equal(scopes, ScopesOf(new() { JwtRoleClaim = claim }, $"'{claim}': {value}"));

    [Theory]
    [InlineData("roles", "['admin', 'keys', 'Admin']", "none")]
    [InlineData("roles", "'reader admin'", "none")]
    [InlineData("roles", "['team leads', 'Team', 'Former Team Leads']", "none")]
    [InlineData("roles", "'Team Leads'", "figures")]
    [InlineData("roles", "['operator']", "figures")]
    [InlineData("roles", "['cn=ops,dc=example']", "figures, metrics")]
    [InlineData("scope", "'openid admin write:events'", "events, analyses")]
    [InlineData("roles", "['Managers', 'client']", "events, figures, analyses, team, pay")]
    [InlineData("roles", "['Customers', 'lead']", "progress")]
    public void With_a_map_only_its_exact_values_grant_access(string claim, string value, string scopes)
    {
        List<string> map =
        [
            "Team Leads=reader",
            "Managers=lead",
            "Customers=client",
            "operator=reader",
            "cn=ops,dc=example=figures,metrics",
            "write:events=producer",
            "write:events=analyses",
        ];
        Assert.Equal(scopes, ScopesOf(new() { JwtRoleClaim = claim, JwtRoleMap = map }, $"'{claim}': {value}"));
    }

    [Theory]
    [InlineData("realm_access.roles", "'realm_access': {'roles': ['reader']}, 'roles': ['admin']", "figures")]
    [InlineData("realm_access.roles", "'realm_access': 'admin'", "none")]
    [InlineData("resource_access.app.roles", "'resource_access': {'wiki': {'roles': ['admin']}}", "none")]
    [InlineData("resource_access.my.app.roles", "'resource_access': {'my.app': {'roles': ['reader']}}", "figures")]
    [InlineData("https://example.com/roles", "'https://example.com/roles': ['reader']", "figures")]
    [InlineData("https://example.com/app.roles", "'https://example.com/app': {'roles': ['reader']}", "figures")]
    [InlineData("role", "'Role': 'admin', 'scope': 'admin'", "none")]
    public void A_claim_is_found_by_its_name_or_path(string path, string claims, string scopes) =>
        Assert.Equal(scopes, ScopesOf(new() { JwtRoleClaim = path }, claims));

    [Theory]
    [InlineData("'acme, production'", "acme, production")]
    [InlineData("['acme']", "acme")]
    [InlineData("42", "42")]
    [InlineData("['*', 'acme']", null)]
    [InlineData("[]", null)]
    [InlineData("''", null)]
    [InlineData("' acme'", null)]
    [InlineData("'a\\nb'", null)]
    [InlineData("null", null)]
    [InlineData("true", null)]
    [InlineData("{'id': 'acme'}", null)]
    public void A_tenant_user_or_project_claim_must_hold_exactly_one_id(string value, string? id)
    {
        var claims = $"'tenant': 't', 'id': {value}";
        Caller?[] callers =
        [
            Read(new() { JwtTenantClaim = "id" }, claims),
            Read(new() { JwtUserClaim = "id" }, claims),
            Read(new() { JwtProjectClaim = "id" }, claims),
        ];
        Assert.All(callers, caller => Assert.Equal(id is null, caller is null));
        Assert.Equal((id, id, id), (callers[0]?.Tenant, callers[1]?.UserId, callers[2]?.ProjectId));
    }

    [Theory]
    [InlineData("oid", "'sub': 's', 'oid': 'o'", "o")]
    [InlineData("user.name", "'sub': 's', 'user': {'name': 'ada'}", "ada")]
    [InlineData("oid", "'sub': 's'", "s")]
    [InlineData("oid", "'sub': 's', 'oid': 'a\\nb'", "s")]
    [InlineData("oid", "'sub': 's', 'oid': ''", "s")]
    public void The_name_claim_names_the_caller_and_the_subject_is_the_fallback(
        string claim,
        string claims,
        string name
    ) => Assert.Equal(name, Read(new() { JwtTenant = "t", JwtNameClaim = claim }, claims)!.Name);

    [Fact]
    public void By_default_the_subject_names_the_caller() =>
        Assert.Equal("s", Read(new() { JwtTenant = "t" }, "'sub': 's', 'oid': 'o', 'name': 'Ada'")!.Name);

    [Fact]
    public void A_claim_does_not_override_a_fixed_tenant() =>
        Assert.Equal("acme", Read(new() { JwtTenant = "acme" }, "'tenant': '*'")!.Tenant);

    [Theory]
    [InlineData("['Staff']", "ada")]
    [InlineData("['Staff', 'leads', 'Former Leads']", "ada")]
    [InlineData("['Staff', 'Leads']", null)]
    public void Only_a_listed_role_frees_a_token_from_its_user(string roles, string? user)
    {
        var options = new AuthOptions
        {
            JwtUserClaim = "sub",
            JwtRoleMap = ["Staff=reader", "Leads=lead"],
            JwtUnboundRoles = ["Leads"],
        };
        Assert.Equal(user, Read(options, $"'tenant': 't', 'sub': 'ada', 'role': {roles}")!.UserId);
    }

    [Fact]
    public void Unsafe_or_ambiguous_settings_are_rejected()
    {
        Assert.Empty(Invalid(_ => { }));
        Assert.Empty(Invalid(o => (o.JwtIssuer, o.JwtKeys) = ("urn:acme", "keys.json")));
        Assert.Equal(["JwtIssuer"], Invalid(o => o.JwtIssuer = "http://login.example"));
        Assert.Equal(["JwtKeys"], Invalid(o => o.JwtKeys = "http://login.example/keys"));
        Assert.Equal(["JwtTenant"], Invalid(o => o.JwtTenant = "acme "));
        Assert.Equal(["JwtTenant"], Invalid(o => (o.JwtTenant, o.JwtTenantClaim) = ("acme", "tid")));
        foreach (var entry in new[] { "reader", "=admin", "Staff=", "reader=Pipeline.Reader" })
            Assert.Equal(["JwtRoleMap"], Invalid(o => o.JwtRoleMap = [entry]));
    }

    static List<string> Invalid(Action<AuthOptions> change)
    {
        var options = new AuthOptions
        {
            Mode = AuthMode.Keys,
            JwtIssuer = "https://login.example",
            JwtAudience = "a",
        };
        change(options);
        return [.. options.Validate(new ValidationContext(options)).SelectMany(e => e.MemberNames)];
    }

    static string ScopesOf(AuthOptions options, string claims) =>
        Rights.Names(Read(options, $"'tenant': 't', {claims}")!.Scopes);

    static Caller? Read(AuthOptions options, string claims) =>
        new TokenClaims(options).Read(JsonElement.Parse($"{{{claims.Replace('\'', '"')}}}"), out _);
}
