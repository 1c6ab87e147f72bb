using System.Text;
using Pipeline.Helpers.Fuzzing;
using Pipeline.Hosting;
using Pipeline.Hosting.Access;

namespace Pipeline.Unit.Tests.Hosting.Fuzzing;

/// <summary>What a caller says of itself before anybody knows who it is.</summary>
public sealed class AccessFuzzTests
{
    [Fact]
    public Task Only_the_whole_text_of_a_key_is_that_key()
    {
        var made = NewKeyText.Make();
        var keys = new KnownKeys(TimeProvider.System);
        keys.Replace([new AccessKey(made.Id, made.Hash, "test", "reader", null, null, null, null)]);
        return Fuzz.TextAsync(
            [made.Text],
            text =>
            {
                var isKnown = keys.Find(text) is not null;
                Assert.Equal(text == made.Text, isKnown);
                return isKnown;
            },
            inputs: 5000
        );
    }

    [Fact]
    public Task A_role_gives_what_its_words_name_and_nothing_else() =>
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
    public Task The_trace_of_a_record_is_read_or_there_is_none() =>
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
