using Pipeline.Hosting.Lifetime;
using Pipeline.Hosting.Settings;
using Pipeline.Sinks.Queries;

namespace Pipeline.Processors;

/// <summary>
/// Implements <c>--longest-duration [DURATION]</c>, which shows or changes the longest event duration that counts as
/// work. Running processors apply a change to their next batch.
/// </summary>
static class LongestDurationCommand
{
    public static readonly HostCommand Usage = new(
        "--longest-duration",
        "[DURATION]",
        "show or change the longest event duration that counts as work"
    );

    public static async Task<int> RunAsync(NpgsqlDataSource database, string[] arguments)
    {
        var limit = new MaxDurationStore(database);
        if (arguments.Length == 0)
        {
            Console.WriteLine($"longest counted duration: {await limit.ReadAsync(CancellationToken.None)}");
            return 0;
        }
        if (
            arguments.Length > 1
            // 05:00 could be meant as minutes or as hours.
            || arguments[0].Count(':') == 1
            || Durations.Parse(arguments[0]) is not { } longest
            || longest < MaxDurationStore.Min
            || longest > MaxDurationStore.Max
        )
        {
            Console.Error.WriteLine(
                $"usage: --longest-duration [DURATION], such as 2h or 02:00:00, from {MaxDurationStore.Min} to {MaxDurationStore.Max}"
            );
            return 2;
        }
        var previous = await limit.ReadAsync(CancellationToken.None);
        await limit.SetAsync(longest, CancellationToken.None);
        Console.WriteLine(
            $"longest counted duration: {longest}, was {previous}. Events that are already stored are not recounted."
        );
        return 0;
    }
}
