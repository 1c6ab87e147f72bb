using Xunit.v3;

namespace Pipeline.Helpers;

/// <summary>Decides which <c>./dev</c> commands run a test, or all tests of a class. See tests/README.md.</summary>
[AttributeUsage(AttributeTargets.Assembly | AttributeTargets.Class | AttributeTargets.Method)]
public abstract class TierAttribute(params string[] tiers) : Attribute, ITraitAttribute
{
    public IReadOnlyCollection<KeyValuePair<string, string>> GetTraits() =>
        [.. tiers.Select(tier => KeyValuePair.Create("Tier", tier))];
}

/// <summary>A smoke or compatibility test, which <c>./dev test</c> runs although it needs servers.</summary>
public sealed class SmokeAttribute() : TierAttribute("Smoke");

/// <summary>A check of the sources or of a generated file, which <c>./dev lint</c> runs.</summary>
public sealed class LintAttribute() : TierAttribute("Lint");

/// <summary>A test that starts its own hosts or servers, kills processes, builds packages or drives a browser.</summary>
public sealed class SlowAttribute() : TierAttribute("Slow");

/// <summary>
/// A slow test that <c>.ci/run</c> leaves out: a long or repeated crash test, a rare case, a server variant, packaging,
/// or a browser test outside the main journeys. It must pass before a release, and after a change to what it tests.
/// </summary>
public sealed class ReleaseAttribute() : TierAttribute("Slow", "Release");
