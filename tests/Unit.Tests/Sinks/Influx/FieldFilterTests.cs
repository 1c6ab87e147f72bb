using System.Text;
using Microsoft.Extensions.Time.Testing;
using Pipeline.Sinks.Influx;

namespace Pipeline.Unit.Tests.Sinks.Influx;

public sealed class FieldFilterTests
{
    static readonly byte[][] Names = [.. Enumerable.Range(0, 3000).Select(i => Encoding.UTF8.GetBytes($"field{i}"))];

    readonly FakeTimeProvider _clock = new();

    [Theory]
    [InlineData(400, 100, 100)]
    [InlineData(400, 101, 0)]
    [InlineData(0, 1, 0)]
    public void New_fields_are_requested_only_if_there_is_room_and_the_event_has_few(
        int room,
        int newFields,
        int wanted
    )
    {
        var filter = CreateFilter(room);

        Assert.Equal(1, AddPoint(filter, newFields));

        Assert.Equal(wanted, filter.Requests.Values.Sum(request => request.Wanted.Count));
        Assert.Equal(["t"], filter.LimitedTenants);
    }

    [Fact]
    public void A_flood_allocates_nothing_and_requests_only_a_periodic_refresh()
    {
        var filter = CreateFilter(room: 400);
        AddPoint(filter, 2999);
        filter.Clear();

        var before = GC.GetAllocatedBytesForCurrentThread();
        AddPoint(filter, 0);
        AddPoint(filter, 2999);
        Assert.Equal(0, GC.GetAllocatedBytesForCurrentThread() - before);
        Assert.Empty(filter.Requests);

        _clock.Advance(TimeSpan.FromSeconds(10));
        AddPoint(filter, 0);
        Assert.Empty(filter.Requests);
        AddPoint(filter, 2999);
        Assert.Empty(filter.Requests["t"].Wanted);
    }

    /// <summary>The hashes are stored, so they must never change.</summary>
    [Fact]
    public void The_hash_is_the_start_of_SHA_256() =>
        Assert.Equal(unchecked((long)0xba7816bf8f01cfea), FieldFilter.Hash("abc"u8));

    FieldFilter CreateFilter(int room) =>
        new(
            new Dictionary<string, AdmittedFields>
            {
                ["t"] = new([FieldFilter.Hash(Names[0])], room, _clock.GetTimestamp()),
            },
            _clock
        );

    /// <returns>The number of allowed fields of a point that has one admitted field and these new ones.</returns>
    static int AddPoint(FieldFilter filter, int newFields)
    {
        var allowed = 0;
        filter.BeginPoint("t");
        for (var i = 0; i <= newFields; i++)
            allowed += filter.Allows(Names[i]) ? 1 : 0;
        filter.EndPoint("t");
        return allowed;
    }
}
