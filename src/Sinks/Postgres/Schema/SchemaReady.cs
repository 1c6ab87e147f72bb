namespace Pipeline.Sinks.Postgres.Schema;

/// <summary>Signals that the schema is up to date. Background workers wait for it.</summary>
sealed class SchemaReady
{
    readonly TaskCompletionSource _ready = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>An instance for a database that is already migrated.</summary>
    public static SchemaReady Completed
    {
        get
        {
            var schema = new SchemaReady();
            schema.Set();
            return schema;
        }
    }

    public bool IsReady => _ready.Task.IsCompleted;

    public Task WaitAsync(CancellationToken cancellationToken) => _ready.Task.WaitAsync(cancellationToken);

    public void Set() => _ready.TrySetResult();
}
