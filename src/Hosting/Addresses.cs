using System.Diagnostics.CodeAnalysis;

namespace Pipeline.Hosting;

/// <summary>Parses absolute URLs from untrusted text without throwing.</summary>
static class Addresses
{
    public static bool TryRead(string? text, [NotNullWhen(true)] out Uri? address)
    {
        try
        {
            return Uri.TryCreate(text, UriKind.Absolute, out address);
        }
        catch (IndexOutOfRangeException)
        {
            // In .NET 10, Uri.TryCreate throws this for two slashes followed by a Unicode directional mark.
            address = null;
            return false;
        }
    }
}
