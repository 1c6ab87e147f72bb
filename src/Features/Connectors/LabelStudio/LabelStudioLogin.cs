using System.Net.Http.Headers;
using Pipeline.Features.Connectors.Tools;

namespace Pipeline.Features.Connectors.LabelStudio;

/// <summary>
/// A personal access token is a JWT that must be exchanged for an access token, which lasts five minutes. A legacy
/// token has 40 hexadecimal digits and is sent as it is.
/// </summary>
sealed class LabelStudioLogin(ToolHttp http, string token)
{
    AuthenticationHeaderValue? _header;

    public async ValueTask<AuthenticationHeaderValue> AuthorizeAsync(
        bool wasRejected,
        CancellationToken cancellationToken
    )
    {
        if (_header is null || (wasRejected && _header.Scheme == "Bearer"))
            _header = await LogInAsync(cancellationToken);
        return _header;
    }

    async Task<AuthenticationHeaderValue> LogInAsync(CancellationToken cancellationToken)
    {
        if (token.Length == 40 && token.All(char.IsAsciiHexDigit))
            return new("Token", token);
        var response = await http.LogInAsync("api/token/refresh/", new { refresh = token }, cancellationToken);
        // An administrator can set a legacy token to any text.
        var mayBeLegacy = _header is null && token.Count('.') != 2 && token.All(char.IsAscii);
        return !response.IsSuccess && mayBeLegacy
            ? new("Token", token)
            : new("Bearer", response.RequireJson().GetProperty("access").GetString());
    }
}
