using System.Buffers.Text;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;

namespace Pipeline.Ingest.Tests.Access;

/// <summary>A JWT issuer that writes its public key to a JWKS file.</summary>
static class Tokens
{
    public const string Issuer = "https://issuer.example",
        Audience = "pipeline",
        KeyId = "one";

    static readonly RSA Key = RSA.Create(2048);

    public static readonly string KeysFile = WriteKeys();

    /// <summary>An attacker knows this key too, and can try it as an HMAC secret.</summary>
    public static byte[] PublicKey => Encoding.ASCII.GetBytes(Key.ExportSubjectPublicKeyInfoPem());

    static string WriteKeys()
    {
        var path = Path.Combine(Path.GetTempPath(), $"pipeline-jwks-{Environment.ProcessId}.json");
        var publicParameters = Key.ExportParameters(includePrivateParameters: false);
        File.WriteAllText(
            path,
            JsonSerializer.Serialize(
                new
                {
                    keys = new[]
                    {
                        new
                        {
                            kty = "RSA",
                            use = "sig",
                            kid = KeyId,
                            n = Base64Url.EncodeToString(publicParameters.Modulus),
                            e = Base64Url.EncodeToString(publicParameters.Exponent),
                        },
                    },
                }
            )
        );
        return path;
    }

    public static string Make(
        object? role = null,
        string? tenant = "*",
        string issuer = Issuer,
        string audience = Audience,
        string keyId = KeyId,
        string algorithm = "RS256",
        int seconds = 300,
        RSA? signingKey = null
    )
    {
        var claims = new Dictionary<string, object>
        {
            ["iss"] = issuer,
            ["aud"] = audience,
            ["sub"] = "anna",
            ["role"] = role ?? "reader",
            ["exp"] = DateTimeOffset.UtcNow.ToUnixTimeSeconds() + seconds,
        };
        if (tenant is not null)
            claims["tenant"] = tenant;
        var signed = $"{Part(new { alg = algorithm, typ = "JWT", kid = keyId })}.{Part(claims)}";
        var bytes = Encoding.ASCII.GetBytes(signed);
        var signature = algorithm switch
        {
            "none" => [],
            "HS256" => HMACSHA256.HashData(PublicKey, bytes),
            _ => (signingKey ?? Key).SignData(bytes, HashAlgorithmName.SHA256, RSASignaturePadding.Pkcs1),
        };
        return $"{signed}.{Base64Url.EncodeToString(signature)}";
    }

    static string Part(object value) => Base64Url.EncodeToString(JsonSerializer.SerializeToUtf8Bytes(value));
}
