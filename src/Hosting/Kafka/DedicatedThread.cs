namespace Pipeline.Hosting.Kafka;

/// <summary>Keeps blocking Kafka calls off the thread pool, because each can take seconds during an outage.</summary>
static class DedicatedThread
{
    public static Task<T> RunAsync<T>(Func<T> call) =>
        Task.Factory.StartNew(call, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
}
