using System.Text.RegularExpressions;

namespace Pipeline.Lint.Tests;

public sealed partial class LoopbackTests
{
    [Fact]
    public void Tests_use_only_loopback_and_reserved_addresses() =>
        SourceTree.AssertNone(
            from file in SourceTree.Files(["tests", "bench"], ".cs", ".sh", ".json", ".yaml", ".yml")
            where Path.GetFileName(file.Path) != "LoopbackTests.cs"
            from line in file.Lines.Index()
            from Match address in Address().Matches(line.Item)
            where !Loopback().IsMatch(address.Value)
            select $"{file.Path}:{line.Index + 1}: {address.Value}"
        );

    [GeneratedRegex(
        @"(?:https?|postgres|postgresql|amqp|kafka)://[^/\s;""'{}$<\\()]+|\b\d{1,3}\.\d{1,3}\.\d{1,3}\.\d{1,3}\b"
    )]
    private static partial Regex Address();

    /// <summary>
    /// Loopback, a Unix socket (Kestrel writes <c>http://unix:/path</c>), and the names that RFC 2606 reserves: origins
    /// and addresses that are only compared.
    /// </summary>
    [GeneratedRegex(
        @"^(?:\w+://)?(?:[^@/]*@)?(?:127(?:\.\d+){3}|localhost|unix(?=:$)|\[::1\]|(?:[\w.-]+\.)?example(?:\.(?:com|org|net))?|[\w.-]+\.(?:invalid|localhost|test))(?::(?:\d*|\*))?$"
    )]
    private static partial Regex Loopback();
}
