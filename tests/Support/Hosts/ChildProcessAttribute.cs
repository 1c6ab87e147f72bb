using Xunit.v3;

namespace Pipeline.Support;

/// <summary>
/// Runs a test's hosts and commands as child processes instead of inside the test process. Use it if the test kills or
/// suspends them, measures their memory, or depends on their runtime settings. Each start costs seconds of CPU time.
/// </summary>
/// <param name="programs"><c>Ingest</c>, <c>Processors</c> or <c>Cli</c>. The default is all three.</param>
[AttributeUsage(AttributeTargets.Assembly | AttributeTargets.Class | AttributeTargets.Method)]
public sealed class ChildProcessAttribute(params string[] programs) : Attribute, ITraitAttribute
{
    const string Trait = "ChildProcess",
        All = "all";

    public IReadOnlyCollection<KeyValuePair<string, string>> GetTraits() =>
        [.. programs.DefaultIfEmpty(All).Select(program => KeyValuePair.Create(Trait, program))];

    internal static bool AppliesTo(string program)
    {
        var context = TestContext.Current;
        var traits = context.Test?.Traits ?? context.TestClass?.Traits ?? context.TestAssembly?.Traits;
        return traits?.GetValueOrDefault(Trait) is { } named && (named.Contains(All) || named.Contains(program));
    }
}
