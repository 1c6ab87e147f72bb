using Microsoft.AspNetCore.Authentication;
using Microsoft.AspNetCore.Authentication.JwtBearer;
using Microsoft.AspNetCore.Authorization;
using Pipeline.Hosting.Settings;

namespace Pipeline.Hosting.Access;

static class AccessServices
{
    /// <summary>The header that selects a tenant, for callers with access to all tenants.</summary>
    public const string TenantHeader = "X-Tenant";

    const int MaxTenantLength = 256;

    const string KeyOrTokenScheme = "KeyOrToken";

    /// <summary>Returns whether authentication is enabled. An invalid mode is reported later.</summary>
    public static bool AsksForKeys(IConfiguration settings) =>
        Enum.TryParse<AuthMode>(
            settings[$"{AuthOptions.Section}:{nameof(AuthOptions.Mode)}"],
            ignoreCase: true,
            out var mode
        )
        && mode != AuthMode.None;

    /// <summary>Adds API key and token authentication if the settings enable it.</summary>
    public static void AddAccess(this WebApplicationBuilder builder, Func<IServiceProvider, KeySource> source)
    {
        var services = builder.Services;
        services.AddArea<AuthOptions>(AuthOptions.Section);
        services.AddSingleton<RejectedSources>();
        if (!AsksForKeys(builder.Configuration))
            return;
        var acceptsTokens =
            builder.Configuration[$"{AuthOptions.Section}:{nameof(AuthOptions.JwtIssuer)}"] is { Length: > 0 };
        services.AddSingleton(source).AddSingleton<KnownKeys>().AddSingleton<KeyWatch>();
        services.AddHostedService(p => p.GetRequiredService<KeyWatch>());
        services.AddSingleton<FailedLogins>().AddSingleton<LoginWatch>();
        services.AddHostedService(p => p.GetRequiredService<LoginWatch>());
        services.AddHttpContextAccessor();
        var authentication = AddAuthentication(services)
            .AddPolicyScheme(KeyOrTokenScheme, null, o => o.ForwardDefaultSelector = http =>
                    acceptsTokens
                    // The key takes precedence, because a proxy may add its own token to the request.
                    && !http.Request.Headers.ContainsKey(KeyAuthentication.Header)
                    && KeyAuthentication.GetBearerToken(http.Request) is { } text
                    && !NewKeyText.IsKey(text)
                        ? JwtBearerDefaults.AuthenticationScheme
                        : KeyAuthentication.SchemeName)
            .AddScheme<AuthenticationSchemeOptions, KeyAuthentication>(KeyAuthentication.SchemeName, null);
        if (acceptsTokens)
            authentication.AddTokens();
        // The binder would ignore a scalar and leave the map empty, so that any role named "admin" would grant access.
        const string RoleMap = $"{AuthOptions.Section}:{nameof(AuthOptions.JwtRoleMap)}";
        services
            .AddOptions<AuthOptions>()
            .Validate(
                _ => string.IsNullOrEmpty(builder.Configuration[RoleMap]),
                $"{RoleMap} must be a list. Set {RoleMap}:0, {RoleMap}:1 and so on."
            );
        services
            .AddSingleton<IAuthorizationHandler, EndpointAccess>()
            .AddSingleton<IAuthorizationMiddlewareResultHandler, AccessResultHandler>()
            .AddAuthorization(o =>
                o.FallbackPolicy = new AuthorizationPolicyBuilder().AddRequirements(new EndpointAccess()).Build()
            );
    }

    /// <summary>
    /// Works like ASP.NET Core's <c>AddAuthentication</c>, but omits Data Protection, which isn't needed and would
    /// write keys to disk.
    /// </summary>
    static AuthenticationBuilder AddAuthentication(IServiceCollection services)
    {
        services.AddAuthenticationCore(o => o.DefaultScheme = KeyOrTokenScheme);
        services.AddWebEncoders();
        services.AddSingleton<IAuthenticationConfigurationProvider, EmptySchemeConfiguration>();
        return new AuthenticationBuilder(services);
    }

    /// <summary>Adds authentication and authorization. Call this after CORS, so web pages can read errors.</summary>
    public static void UseAccess(this WebApplication app)
    {
        if (app.Services.GetService<KnownKeys>() is null)
            return;
        app.UseAuthentication();
        var failures = app.Services.GetRequiredService<FailedLogins>();
        app.Use(
            (http, next) =>
            {
                if (http.Features.Get<AccessRefusal>() is { Status: StatusCodes.Status401Unauthorized } rejection)
                    failures.Add(
                        new FailedLogin(http.Connection.RemoteIpAddress?.ToString() ?? "unknown", rejection.Code, 1)
                    );
                http.User = CallerIdentity.CreatePrincipal(
                    http.User.Identity is CallerIdentity identity
                        ? ApplyTenantHeader(http, identity.Caller)
                        : Caller.Stranger
                );
                return next(http);
            }
        );
        app.UseAuthorization();
    }

    /// <summary>Selects the tenant in <c>X-Tenant</c>, which requires access to all tenants.</summary>
    static Caller ApplyTenantHeader(HttpContext http, Caller caller)
    {
        if (http.Request.Headers[TenantHeader].ToString() is not { Length: > 0 } tenant || tenant == caller.Tenant)
            return caller;
        if (tenant == "*" || tenant.Length > MaxTenantLength || tenant.Any(char.IsControl))
        {
            http.Features.Set(AccessRefusal.NoTenant);
            return caller;
        }
        if (caller.Tenant is null)
            return caller with { ActsFor = tenant, Shows = tenant };
        http.Features.Set(
            AccessRefusal.Forbidden(
                "tenant_bound",
                $"Your key is valid only for tenant '{caller.Tenant}'. Remove the X-Tenant header."
            )
        );
        return caller;
    }

    sealed class EmptySchemeConfiguration : IAuthenticationConfigurationProvider
    {
        public IConfiguration AuthenticationConfiguration { get; } = new ConfigurationBuilder().Build();
    }
}
