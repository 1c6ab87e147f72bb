using System.Globalization;
using Pipeline.Support;

namespace Pipeline.Faults.Harness;

/// <summary>Tracks the peak memory, file descriptors and threads of the hosts, by sampling /proc.</summary>
sealed class ResourceMonitor : IAsyncDisposable
{
    /// <summary>
    /// Typical values are 150 MB, 300 descriptors and 35 threads. An outage adds the connections of 200 clients that
    /// send events and 200 that submit jobs, and briefly those that the clients have abandoned.
    /// </summary>
    const int MemoryMbMax = 500,
        DescriptorsMax = 1000,
        ThreadsMax = 100;
    static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(400);

    readonly CancellationTokenSource _stopping = new();
    readonly Task _watching;
    int _memoryMb,
        _descriptors,
        _threads;

    public ResourceMonitor(Func<IReadOnlyList<HostProcess>> hosts) => _watching = Task.Run(() => WatchAsync(hosts));

    public override string ToString() => $"{_memoryMb} MB, {_descriptors} descriptors, {_threads} threads";

    public IEnumerable<string> Violations()
    {
        if (_memoryMb > MemoryMbMax || _descriptors > DescriptorsMax || _threads > ThreadsMax)
            yield return $"a host grew to {this} (at most {MemoryMbMax} MB, {DescriptorsMax}, {ThreadsMax})";
    }

    async Task WatchAsync(Func<IReadOnlyList<HostProcess>> hosts)
    {
        while (!_stopping.IsCancellationRequested)
        {
            foreach (var host in hosts())
                Sample(host.Id);
            await Task.WhenAny(Task.Delay(Pause, _stopping.Token));
        }
    }

    void Sample(int pid)
    {
        try
        {
            foreach (var line in File.ReadLines($"/proc/{pid}/status"))
                if (line.StartsWith("VmRSS:", StringComparison.Ordinal))
                    _memoryMb = Math.Max(_memoryMb, Number(line) / 1024);
                else if (line.StartsWith("Threads:", StringComparison.Ordinal))
                    _threads = Math.Max(_threads, Number(line));
            _descriptors = Math.Max(_descriptors, Directory.GetFiles($"/proc/{pid}/fd").Length);
        }
        catch (IOException)
        {
            // The process has just exited.
        }
    }

    static int Number(string line) =>
        int.Parse(line.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries)[1], CultureInfo.InvariantCulture);

    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync();
        await _watching;
    }
}
