using System.Security.Cryptography;

namespace Pipeline.Sinks.Influx;

/// <summary>Encodes a tenant as a unique name, for servers that limit a name's length and characters.</summary>
static class TenantName
{
    /// <summary>Fits InfluxDB 3's limit of 64 characters when prefixed with the default bucket name.</summary>
    const int MaxLength = 40;

    /// <summary>
    /// Keeps ASCII letters, digits and hyphens, and encodes any other byte as an underscore and two hexadecimal digits,
    /// as in <c>acme_2c_20production</c>. If the result is too long, returns an underscore and a hash instead.
    /// </summary>
    public static string Encode(string tenant)
    {
        var bytes = Encoding.UTF8.GetBytes(tenant);
        var name = new StringBuilder();
        foreach (var b in bytes)
            if (char.IsAsciiLetterOrDigit((char)b) || b == '-')
                name.Append((char)b);
            else
                name.Append('_').Append(Convert.ToHexStringLower([b]));
        return name.Length <= MaxLength
            ? name.ToString()
            : $"_{Convert.ToHexStringLower(SHA256.HashData(bytes)[..16])}";
    }
}
