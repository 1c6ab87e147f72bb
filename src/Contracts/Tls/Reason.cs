using System.Security.Authentication;

namespace Pipeline.Contracts.Tls;

/// <summary>
/// Gets a useful message for a failed connection. For TLS errors, the outer exception's message is generic and the
/// cause is in an inner exception.
/// </summary>
static class Reason
{
    /// <summary>Appears in .NET's error message if a library such as Npgsql rejects the certificate.</summary>
    const string CallbackRejectionMarker = "RemoteCertificateValidationCallback";

    public static string Of(Exception failure)
    {
        for (var e = failure; e is not null; e = e.InnerException)
            // .NET wraps the exception of a validation callback in another one.
            if (e is AuthenticationException { InnerException: not AuthenticationException })
                return e.Message.Contains(CallbackRejectionMarker, StringComparison.Ordinal)
                    ? "The server's certificate is not signed by a trusted authority, or was issued for a different host name."
                    : e.Message;
        return failure.Message;
    }
}
