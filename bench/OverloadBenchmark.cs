using System.Collections.Concurrent;
using System.Diagnostics;
using System.Globalization;
using System.IO.Compression;
using System.Net;
using System.Net.Sockets;
using System.Text;
using Confluent.Kafka;

namespace Pipeline.Benchmarks;

/// <summary>
/// Clients that send three times what Ingest can take, beside 5,000 that say nothing, bodies that come a byte a second
/// and small bodies that unpack to large ones: whoever is accepted is answered soon and is in the log, and the others are
/// told to come again.
/// </summary>
static class OverloadBenchmark
{
    const int BatchEvents = 100,
        Idle = 5000,
        Slow = 100,
        Bombs = 4,
        CapacityConnections = 32;

    /// <summary>So many that their bodies do not fit into the memory for bodies.</summary>
    const int Senders = 12_000;

    const double Offered = 3;

    static readonly TimeSpan WarmsUp = TimeSpan.FromSeconds(15);

    public static async Task RunAsync(Servers servers, Report report, bool quick)
    {
        var trace = new Trace(servers.Repository);
        report.Line($"  input: {trace.Description}");
        var topic = await servers.NewTopicAsync("overload");
        var database = await servers.NewDatabaseAsync();
        await using (
            var host = HostProcess.Ours(
                servers,
                "Ingest",
                new() { ["Pipeline__Kafka__EventsTopic"] = topic, ["Pipeline__Postgres__ConnectionString"] = database }
            )
        )
        {
            var url = await host.ListeningAsync();
            var requests = trace.Batches(BatchEvents, seed: 1).Select(b => HttpLoad.Request(url, b)).ToList();
            var time = TimeSpan.FromSeconds(quick ? 15 : 60);
            HostProcess.KeepOn(host.Id, core: 0);
            HostProcess.KeepOn(Environment.ProcessId, core: 1);
            await HttpLoad.RunAsync(url, requests, BatchEvents, CapacityConnections, WarmsUp);
            var capacity = await HttpLoad.RunAsync(
                url,
                requests,
                BatchEvents,
                CapacityConnections,
                TimeSpan.FromSeconds(10)
            );
            var before = InLog(servers, topic);
            report.Figure("capacity", capacity.EventsPerSecond, "events/s");
            await FloodAsync(report, url, requests, time, capacity.EventsPerSecond, () =>
                InLog(servers, topic) - before
            );
            report.Figure("memory after the run", host.ResidentMiB, "MiB");
        }
        await servers.DropTopicAsync(topic);
        await servers.DropDatabaseAsync(database);
    }

    static async Task FloodAsync(
        Report report,
        Uri url,
        List<byte[]> requests,
        TimeSpan time,
        double capacity,
        Func<long> inLog
    )
    {
        var address = new IPEndPoint(IPAddress.Loopback, url.Port);
        var idle = new List<Socket>();
        for (var i = 0; i < Idle; i++)
        {
            var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
            await socket.ConnectAsync(address);
            idle.Add(socket);
        }
        using var end = new CancellationTokenSource(time);
        var answers = new ConcurrentBag<(int Status, int Accepted, double Ms)>();
        var clock = Stopwatch.StartNew();
        var bomb = HttpLoad.Request(url, Bomb());
        var every = TimeSpan.FromSeconds(Senders * BatchEvents / (Offered * capacity));
        await Task.WhenAll([
            .. Enumerable.Range(0, Senders).Select(i => SendAsync(address, requests, i, every, answers, end.Token)),
            .. Enumerable.Range(0, Slow).Select(_ => DripAsync(address, url, end.Token)),
            .. Enumerable.Range(0, Bombs).Select(_ => SendBombsAsync(address, Gzipped(bomb), answers, end.Token)),
        ]);
        var (seconds, accepted) = (clock.Elapsed.TotalSeconds, answers.Sum(a => (long)a.Accepted));
        idle.ForEach(s => s.Dispose());
        var sent = answers.Count(a => a.Status != 413) * (double)BatchEvents / seconds;
        report.Ratio("offered / capacity", sent, capacity, $"{Offered}");
        report.Ratio("accepted / capacity", accepted / seconds, capacity, "");
        report.Figure("p99 of an accepted batch", Percentile99(answers, 200), "ms");
        report.Figure("p99 of a rejected batch", Percentile99(answers, 503), "ms");
        report.Line(
            "  answers: "
                + string.Join(
                    ", ",
                    answers
                        .GroupBy(a => a.Status)
                        .OrderBy(g => g.Key)
                        .Select(g =>
                            $"{(g.Key == 0 ? "none" : g.Key.ToString(CultureInfo.InvariantCulture))}: {g.Count()}"
                        )
                )
        );
        var unknown = answers.Count(a => a.Status == 0) * BatchEvents;
        var missing = Math.Max(0, accepted - inLog());
        report.Figure(
            "accepted but missing from Kafka",
            missing,
            "events",
            $"target 0; {inLog() - accepted} extra events are in Kafka, at most {unknown} were sent without a response"
        );
    }

    static double Percentile99(IEnumerable<(int Status, int Accepted, double Ms)> answers, int status)
    {
        var times = answers.Where(a => a.Status == status).Select(a => a.Ms).Order().ToList();
        return times.Count == 0 ? double.NaN : times[times.Count * 99 / 100];
    }

    /// <summary>Sends a batch as often as that, whatever the answers are; a later answer delays the next one.</summary>
    static async Task SendAsync(
        IPEndPoint address,
        List<byte[]> requests,
        int number,
        TimeSpan every,
        ConcurrentBag<(int, int, double)> answers,
        CancellationToken end
    )
    {
        var buffer = new byte[4096];
        var due = Stopwatch.GetTimestamp() + (long)(every.TotalSeconds * number / Senders * Stopwatch.Frequency);
        while (!end.IsCancellationRequested)
        {
            using var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
            try
            {
                await socket.ConnectAsync(address, end);
                for (var status = 200; status != 0; number += Senders)
                {
                    if (Stopwatch.GetElapsedTime(Stopwatch.GetTimestamp(), due) is { Ticks: > 0 } early)
                        await Task.Delay(early, end);
                    end.ThrowIfCancellationRequested();
                    due = Math.Max(due, Stopwatch.GetTimestamp()) + (long)(every.TotalSeconds * Stopwatch.Frequency);
                    var started = Stopwatch.GetTimestamp();
                    (status, buffer, var length) = await HttpLoad.SendAsync(
                        socket,
                        requests[number % requests.Count],
                        buffer
                    );
                    answers.Add(
                        (
                            status,
                            status == 200 ? Accepted(buffer.AsSpan(0, length)) : 0,
                            Stopwatch.GetElapsedTime(started).TotalMilliseconds
                        )
                    );
                }
            }
            catch (Exception e) when (e is SocketException or OperationCanceledException)
            {
                // The next connection goes on.
            }
        }
    }

    /// <summary>A body that comes a byte a second, until the host has had enough of it.</summary>
    static async Task DripAsync(IPEndPoint address, Uri url, CancellationToken end)
    {
        var head = Encoding.ASCII.GetBytes(
            $"POST /api/v1/events/batch HTTP/1.1\r\nHost: {url.Authority}\r\nContent-Type: application/json\r\nContent-Length: 100000\r\n\r\n"
        );
        while (!end.IsCancellationRequested)
            try
            {
                using var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
                await socket.ConnectAsync(address, end);
                await socket.SendAsync(head, end);
                while (true)
                {
                    await socket.SendAsync(" "u8.ToArray(), end);
                    await Task.Delay(TimeSpan.FromSeconds(1), end);
                }
            }
            catch (Exception e) when (e is SocketException or OperationCanceledException)
            {
                // The host ended it, or the run is over.
            }
    }

    static async Task SendBombsAsync(
        IPEndPoint address,
        byte[] bomb,
        ConcurrentBag<(int, int, double)> answers,
        CancellationToken end
    )
    {
        var buffer = new byte[4096];
        while (!end.IsCancellationRequested)
            try
            {
                using var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
                await socket.ConnectAsync(address, end);
                var started = Stopwatch.GetTimestamp();
                (var status, buffer, _) = await HttpLoad.SendAsync(socket, bomb, buffer);
                answers.Add((status, 0, Stopwatch.GetElapsedTime(started).TotalMilliseconds));
                await Task.Delay(TimeSpan.FromMilliseconds(200), end);
            }
            catch (Exception e) when (e is SocketException or OperationCanceledException)
            {
                // Refused before all of it was sent.
            }
    }

    /// <summary>200 MB of blanks in 200 KB.</summary>
    static byte[] Bomb()
    {
        using var packed = new MemoryStream();
        using (var gzip = new GZipStream(packed, CompressionLevel.SmallestSize))
        {
            var blanks = new byte[1_000_000];
            blanks.AsSpan().Fill((byte)' ');
            for (var i = 0; i < 200; i++)
                gzip.Write(blanks);
        }
        return packed.ToArray();
    }

    static byte[] Gzipped(byte[] request)
    {
        var head = request.AsSpan().IndexOf("\r\n\r\n"u8);
        return [.. request[..head], .. "\r\nContent-Encoding: gzip"u8, .. request[head..]];
    }

    static int Accepted(ReadOnlySpan<byte> answer)
    {
        var name = "\"processed_count\":"u8;
        var at = answer.IndexOf(name);
        return at >= 0 && System.Buffers.Text.Utf8Parser.TryParse(answer[(at + name.Length)..], out int count, out _)
            ? count
            : 0;
    }

    static long InLog(Servers servers, string topic)
    {
        using var consumer = new ConsumerBuilder<Ignore, Ignore>(
            new ConsumerConfig { BootstrapServers = servers.Kafka, GroupId = "bench" }
        ).Build();
        return Enumerable
            .Range(0, Servers.Partitions)
            .Sum(p =>
                consumer.QueryWatermarkOffsets(new TopicPartition(topic, p), TimeSpan.FromSeconds(10)).High.Value
            );
    }
}
