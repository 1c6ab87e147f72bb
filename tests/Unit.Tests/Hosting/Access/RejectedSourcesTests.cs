using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Pipeline.Hosting.Access;

namespace Pipeline.Unit.Tests.Hosting.Access;

public sealed class RejectedSourcesTests
{
    readonly FakeTimeProvider _clock = new();
    readonly RejectedSources _sources;

    public RejectedSourcesTests() => _sources = new(_clock, NullLogger<RejectedSources>.Instance);

    [Fact]
    public async Task At_most_20_values_are_kept_until_an_hour_after_their_last_request()
    {
        for (var i = 0; i < 100; i++)
            await _sources.RejectNameAsync(new DefaultHttpContext(), $"{i}.example");
        Assert.Equal(20, _sources.Recent.Count);

        _clock.Advance(TimeSpan.FromMinutes(40));
        await _sources.RejectNameAsync(new DefaultHttpContext(), "3.example");
        _clock.Advance(TimeSpan.FromMinutes(40));
        await _sources.RejectNameAsync(new DefaultHttpContext(), "new.example");

        Assert.Equal(["3.example", "new.example"], _sources.Recent.Select(s => s.Subject).Order());
    }

    [Fact]
    public async Task A_value_is_cut_and_keeps_only_the_characters_of_an_address()
    {
        await _sources.RejectOriginAsync(
            new DefaultHttpContext(),
            "http://a.example/\0\n\e <*>" + new string('b', 9000),
            "list it"
        );
        Assert.Equal("http://a.example/???????".PadRight(300, 'b'), Assert.Single(_sources.Recent).Subject);
    }
}
