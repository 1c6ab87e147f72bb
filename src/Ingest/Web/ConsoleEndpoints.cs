using System.IO.Compression;
using System.Security.Cryptography;
using Microsoft.AspNetCore.StaticFiles;
using Microsoft.Net.Http.Headers;

namespace Pipeline.Ingest.Web;

/// <summary>Serves the console (src/Console). Its files contain no user data, so no API key is required.</summary>
static class ConsoleEndpoints
{
    const string ResourcePrefix = "Pipeline.Ingest.Console.",
        IndexPage = "index.html";

    static string BuildContentSecurityPolicy(CompanySignIn? signIn) =>
        "default-src 'none'; script-src 'self'; style-src 'self'; font-src 'self'; img-src 'self'; "
        + (signIn is null ? "connect-src 'self'; " : $"connect-src 'self' {signIn.ToPolicySource()}; ")
        + "base-uri 'none'; form-action 'none'; frame-ancestors 'none'; require-trusted-types-for 'script'";

    /// <summary>Call this before authentication, because a browser sends no API key when it navigates.</summary>
    public static void RedirectBrowsersToConsole(this WebApplication app) =>
        app.Use(
            (http, next) =>
            {
                if (http.Request.Path != "/" || !HttpMethods.IsGet(http.Request.Method))
                    return next(http);
                http.Response.Headers.Append(HeaderNames.Vary, HeaderNames.Accept);
                if (!IsBrowser(http.Request))
                    return next(http);
                // A relative address also works behind a proxy that adds a path prefix.
                http.Response.Redirect("./console");
                return Task.CompletedTask;
            }
        );

    public static void MapConsole(this IEndpointRouteBuilder app, CompanySignIn? signIn)
    {
        var policy = BuildContentSecurityPolicy(signIn);
        var files = new Lazy<Dictionary<string, StaticFile>>(() => LoadFiles(signIn));
        // Rewrite the page's relative links for "/console" without a trailing slash, where they'd resolve against "/".
        var pageWithoutTrailingSlash = new Lazy<StaticFile>(() =>
            StaticFile.Create(
                IndexPage,
                Encoding.UTF8.GetBytes(
                    Encoding.UTF8.GetString(files.Value[IndexPage].Bytes).Replace("\"./", "\"./console/")
                )
            )
        );
        app.MapLazyMethods("/console/{name?}", [HttpMethods.Get, HttpMethods.Head], (string? name, HttpContext http) =>
                (name, http.Request.Path.Value!.EndsWith('/')) switch
                {
                    (null, false) => Serve(http, policy, pageWithoutTrailingSlash.Value),
                    (null, true) => Serve(http, policy, files.Value[IndexPage]),
                    (_, true) => Results.Redirect($"../{Uri.EscapeDataString(name)}{http.Request.QueryString}"),
                    _ when files.Value.TryGetValue(name, out var file) => Serve(http, policy, file),
                    // Any other name without an extension is a client-side route.
                    _ => name.Contains('.') ? Results.NotFound() : Serve(http, policy, files.Value[IndexPage]),
                }
            )
            .AllowAnonymous()
            .ExcludeFromDescription();
    }

    /// <summary>
    /// Detects a browser by its preference for HTML. Java's HttpURLConnection has the same preference, and a request
    /// with an API key comes from a program, so both are excluded.
    /// </summary>
    static bool IsBrowser(HttpRequest request) =>
        request.GetTypedHeaders().Accept is [{ MediaType.Value: "text/html", Quality: null or 1 }, ..] accepted
        && !accepted.Any(type => type.MediaType == "application/json")
        && !request.Headers.UserAgent.ToString().StartsWith("Java/", StringComparison.Ordinal)
        && !request.Headers.ContainsKey(KeyAuthentication.Header);

    static IResult Serve(HttpContext http, string policy, StaticFile file)
    {
        var headers = http.Response.Headers;
        headers.CacheControl = "no-cache";
        headers.ContentSecurityPolicy = policy;
        headers.XContentTypeOptions = "nosniff";
        headers["Referrer-Policy"] = "same-origin";
        headers.Append(HeaderNames.Vary, HeaderNames.AcceptEncoding);
        var useGzip = http.Request.GetTypedHeaders().AcceptEncoding.Any(e => e.Value == "gzip" && e.Quality != 0);
        if (useGzip)
            headers.ContentEncoding = "gzip";
        return Results.Bytes(useGzip ? file.Gzipped : file.Bytes, file.ContentType, entityTag: file.ETag);
    }

    static Dictionary<string, StaticFile> LoadFiles(CompanySignIn? signIn)
    {
        var assembly = typeof(ConsoleEndpoints).Assembly;
        var files = new Dictionary<string, StaticFile>();
        foreach (var resource in assembly.GetManifestResourceNames())
        {
            if (!resource.StartsWith(ResourcePrefix, StringComparison.Ordinal))
                continue;
            using var stream = assembly.GetManifestResourceStream(resource)!;
            var bytes = new byte[stream.Length];
            stream.ReadExactly(bytes);
            var name = resource[ResourcePrefix.Length..];
            if (name == IndexPage && signIn is not null)
                bytes = Encoding.UTF8.GetBytes(signIn.AddTo(Encoding.UTF8.GetString(bytes)));
            files[name] = StaticFile.Create(name, bytes);
        }
        return files;
    }

    sealed record StaticFile(byte[] Bytes, byte[] Gzipped, string ContentType, EntityTagHeaderValue ETag)
    {
        public static StaticFile Create(string name, byte[] bytes)
        {
            using var compressed = new MemoryStream();
            using (var gzip = new GZipStream(compressed, CompressionLevel.SmallestSize))
                gzip.Write(bytes);
            var type = new FileExtensionContentTypeProvider().Mappings[Path.GetExtension(name)];
            return new(
                bytes,
                compressed.ToArray(),
                type.StartsWith("text/", StringComparison.Ordinal) ? $"{type}; charset=utf-8" : type,
                new($"\"{Convert.ToHexStringLower(SHA256.HashData(bytes), 0, 12)}\"", isWeak: true)
            );
        }
    }
}
