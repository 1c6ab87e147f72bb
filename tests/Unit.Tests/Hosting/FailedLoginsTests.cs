using Pipeline.Hosting.Access;

namespace Pipeline.Unit.Tests.Hosting;

public sealed class FailedLoginsTests
{
    [Fact]
    public void A_million_failed_logins_from_many_addresses_are_counted_in_a_few_entries()
    {
        var logins = new FailedLogins();
        for (var i = 0; i < 1_000_000; i++)
            logins.Add(new FailedLogin($"{i % 1_000}", i % 2 == 0 ? "wrong_key" : "wrong_token", 1));
        var taken = logins.Take();
        Assert.Equal((18, 1_000_000), (taken.Count, taken.Sum(l => l.Count)));
        Assert.Equal(1_000, taken.Single(l => l.Address == "0").Count);
        Assert.Empty(logins.Take());
    }
}
