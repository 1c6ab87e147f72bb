using System.Text;
using Pipeline.Helpers.Fuzzing;
using Pipeline.Hosting.Access;
using Pipeline.Hosting.Telemetry;

namespace Pipeline.Unit.Tests.Hosting.Fuzzing;

/// <summary>Fuzzes the input that is parsed before a caller is authenticated.</summary>
public sealed class AccessFuzzTests
{
    [Fact]
    public Task Only_the_exact_key_text_matches_a_key()
    {
        var key = NewKeyText.Make();
        var keys = new KnownKeys(TimeProvider.System);
        keys.Replace([new AccessKey(key.Id, key.Hash, "test", "reader", null, null, null, null)]);
        return Fuzz.TextAsync(
            [key.Text],
            text =>
            {
                var isKnown = keys.Find(text) is not null;
                Assert.Equal(text == key.Text, isKnown);
                return isKnown;
            },
            inputs: 5000
        );
    }

    [Fact]
    public Task A_parsed_role_has_only_known_scopes_and_round_trips() =>
        Fuzz.TextAsync(
            ["producer", "events,figures", "analyst metrics"],
            text =>
            {
                if (!Rights.TryRead(text, out var scopes))
                    return false;
                Assert.Equal(scopes, scopes & Rights.All);
                Assert.True(Rights.TryRead(Rights.Names(scopes), out var again));
                Assert.Equal(scopes, again);
                return true;
            },
            inputs: 5000
        );

    [Fact]
    public Task Any_traceparent_header_is_parsed_or_ignored() =>
        Fuzz.Utf8Async(
            ["00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01"],
            parent =>
            {
                if (Traces.ParseSampled(parent) is not { } context)
                    return false;
                Assert.True(context.IsRemote);
                Assert.NotEqual(default, context.TraceId);
                Assert.Contains(
                    context.TraceId.ToHexString(),
                    Encoding.ASCII.GetString(parent),
                    StringComparison.Ordinal
                );
                return true;
            },
            inputs: 5000
        );
}
