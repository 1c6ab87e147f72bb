using Pipeline.Features.Connectors;
using Pipeline.Features.Connectors.Tools;
using Pipeline.Sinks.DeadLetters;

namespace Pipeline.Unit.Tests.Features.Connectors;

public sealed class TokenCipherTests : IDisposable
{
    static readonly ConnectorDefinition Connector = new(
        "default",
        "ls",
        "label-studio",
        "http://127.0.0.1:1/",
        [],
        null,
        default
    );

    readonly string _folder = Directory.CreateTempSubdirectory("connector-keys").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    TokenCipher Cipher(string machine, params char[] keys) =>
        new(
            new ConnectorOptions { KeyFile = Path.Combine(_folder, machine, "key") },
            new DeadLetterKeyOptions
            {
                DeadLetterKeys = [.. keys.Select(k => new DeadLetterKey { Id = $"{k}", Key = new(k, 64) })],
            }
        );

    static void AssertFails(string code, Action action) =>
        Assert.Equal(code, Assert.Throws<ToolException>(action).Code);

    [Fact]
    public void A_generated_key_survives_a_restart_and_only_its_owner_can_read_it()
    {
        var stored = Cipher("a").Encrypt(Connector, "a-secret-token");
        Assert.Equal(-1, stored.Bytes.AsSpan().IndexOf("secret"u8));
        Assert.Equal("a-secret-token", Cipher("a").Decrypt(Connector, stored));
        Assert.Equal("a-secret-token", Cipher("a", '1').Decrypt(Connector, stored));
        AssertFails(TokenCipher.Unreadable, () => Cipher("b").Decrypt(Connector, stored));
        Assert.True(
            OperatingSystem.IsWindows()
                || File.GetUnixFileMode(Path.Combine(_folder, "a", "key"))
                    == (UnixFileMode.UserRead | UnixFileMode.UserWrite)
        );
    }

    [Fact]
    public void A_configured_key_works_on_every_machine_and_can_be_rotated()
    {
        var stored = Cipher("a", '1').Encrypt(Connector, "token");
        Assert.Equal("token", Cipher("b", '2', '1').Decrypt(Connector, stored));
        AssertFails(TokenCipher.Unreadable, () => Cipher("b", '2').Decrypt(Connector, stored));
        Assert.Empty(Directory.GetFileSystemEntries(_folder));
    }

    [Fact]
    public void A_token_is_useless_for_another_address_or_tenant()
    {
        var stored = Cipher("a").Encrypt(Connector, "token");
        AssertFails(TokenCipher.Unreadable, () =>
            Cipher("a").Decrypt(Connector with { Url = "http://127.0.0.1:2/" }, stored)
        );
        AssertFails(TokenCipher.Unreadable, () => Cipher("a").Decrypt(Connector with { Tenant = "acme" }, stored));
    }

    [Fact]
    public void A_key_file_that_cannot_be_created_is_an_error()
    {
        File.WriteAllText(Path.Combine(_folder, "a"), "not a folder");
        AssertFails(TokenCipher.NoKey, () => Cipher("a").Encrypt(Connector, "token"));
    }
}
