namespace Pipeline.Operations.Replays.Repairs;

/// <summary>The repair that a replay applies to the stored events whose own times lie in a range.</summary>
/// <param name="Transform">The name of the Python file, without <c>.py</c>.</param>
/// <param name="Tenant">Null for all tenants.</param>
/// <param name="Checked">How many events have passed through the function.</param>
/// <param name="Changed">How many of them it has changed or dropped.</param>
/// <param name="Version">The SHA-256 of the file. Null until all events have passed through it.</param>
sealed record Repair(
    string Transform,
    DateTime From,
    DateTime To,
    string? Tenant,
    long Checked,
    long Changed,
    string? Version
)
{
    /// <param name="rowsFrom">Retention has dropped the rows that were logged before this time.</param>
    /// <returns>Null if a replay recomputes every day of the range.</returns>
    internal string? CheckRange(DateTime? rowsFrom) =>
        rowsFrom is { } dropped && History.EarlierDays.RestatedFrom(dropped) is var first && From < first
            ? $"Retention has dropped events, so a repair can't start before {first:u} (restated_from)."
            : null;
}
