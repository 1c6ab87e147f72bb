using Xunit.v3;

namespace Pipeline.Support;

/// <summary>
/// Puts a test, or all tests of a class, into the slow tier (<c>./dev test --slow</c>). Use it for tests that start their
/// own hosts or servers, kill processes, build packages or drive a browser.
/// </summary>
[AttributeUsage(AttributeTargets.Class | AttributeTargets.Method)]
public sealed class SlowAttribute : Attribute, ITraitAttribute
{
    public IReadOnlyCollection<KeyValuePair<string, string>> GetTraits() => [new("Tier", "Slow")];
}
