using Microsoft.Extensions.Logging.Abstractions;
using Pipeline.Hosting.Access;

namespace Pipeline.Unit.Tests.Hosting.Access;

public sealed class KeyWatchTests
{
    [Fact]
    public async Task A_key_that_is_created_during_a_read_is_found_at_its_first_use()
    {
        var cancellationToken = TestContext.Current.CancellationToken;
        var (text, keys) = (NewKeyText.Make(), new KnownKeys(TimeProvider.System));
        var slowRead = new TaskCompletionSource<IEnumerable<AccessKey>>();
        var stored = slowRead.Task;
        var source = new KeySource(_ => stored, (_, _) => Task.CompletedTask, (_, _) => Task.CompletedTask);
        using var watch = new KeyWatch(source, keys, TimeProvider.System, NullLogger<KeyWatch>.Instance);
        var earlier = watch.LoadAsync("another id", cancellationToken);

        stored = Task.FromResult<IEnumerable<AccessKey>>([
            new(text.Id, text.Hash, "n", "reader", "t", null, null, null),
        ]);
        var firstUse = watch.LoadAsync(text.Id, cancellationToken);
        slowRead.SetResult([]);

        Assert.True(await earlier && await firstUse);
        Assert.NotNull(keys.Find(text.Text));
    }
}
