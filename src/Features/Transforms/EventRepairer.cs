using Pipeline.Analysis.Transforms;
using Pipeline.Hosting.Privacy;
using Pipeline.Sinks.Postgres.AnnotationTasks;

namespace Pipeline.Features.Transforms;

/// <summary>What a repair does to one event.</summary>
/// <param name="Value">The repaired event, or null if it is dropped.</param>
/// <param name="Fields">The changed fields, such as <c>data.duration</c>.</param>
/// <param name="NewProjectId">Null unless the project changes.</param>
/// <param name="NewTaskId">Null unless the event gets another task.</param>
sealed record EventChange(
    RepairRow Row,
    byte[]? Value,
    string[] Fields,
    string? NewProjectId = null,
    string? NewTaskId = null
);

/// <summary>Compares a transform's result with the stored event, and checks that a repair may make that change.</summary>
sealed class EventRepairer(PrivacyRules privacy)
{
    static readonly string[] Changeable = ["data", "project_id", "task_id", "tool"];

    /// <param name="error">Why the result is invalid. Unless it comes from the function, it quotes no values.</param>
    /// <returns>Null if the event stays as it is.</returns>
    public EventChange? Compare(RepairRow row, TransformInput input, TransformResult result, out TransformError? error)
    {
        error = result.Error ?? (result.IsList ? Invalid("A repair must return one event or None, not a list.") : null);
        if (error is not null || result.Line.Span.SequenceEqual(input.Record.Span))
            return null;
        if (result.Line.IsEmpty)
            return new(row, null, []);
        var value = result.Line.ToArray();
        ParsedEvent parsed = default;
        if ((error = Validate(value, ref parsed)) is not null)
            return null;
        // The comparison is with what Pipeline reads, so "5000" instead of 5000 is no change.
        var fields = ChangedFields.Find(input.Record, parsed.Rewritten ?? value);
        if (
            fields.Find(field => !Changeable.Contains(field) && !field.StartsWith("data.", StringComparison.Ordinal)) is
            { } other
        )
            error = Invalid(
                $"A repair can change only data, project_id, task_id and tool, but {(EventFields.Own.Any(f => f.Name == other) ? other : "another field")} has changed."
            );
        else if (row.HasBatchTool && parsed.Tool.Kind != JsonTokenType.String)
            error = Invalid("The event has the tool of its batch, which a repair can change but not remove.");
        else if (fields.Count > 0 && privacy.IsEnabled)
        {
            var redactor =
                privacy.Pseudonyms.ForLookup(row.Tenant, row.UserId) == row.UserId
                    ? privacy.CreateRedactor(row.Tenant, keepsPseudonyms: true)
                    : privacy.CreateRedactorWithoutPseudonyms(row.Tenant);
            if ((error = Validate(value = redactor.Write(value), ref parsed)) is null)
                fields = ChangedFields.Find(input.Record, parsed.Rewritten ?? value);
        }
        if (error is not null || fields.Count == 0)
            return null;
        var project = fields.Contains("project_id") ? ReadProject(parsed, value) : null;
        var task = TaskReference.ReadTaskId(parsed, parsed.Text(value), Encoding.UTF8.GetString);
        return new(row, value, [.. fields], project, task == row.TaskId ? null : task);
    }

    static string ReadProject(in ParsedEvent parsed, byte[] value)
    {
        Span<byte> scratch = stackalloc byte[JsonStrings.DecodedKeyBytesMax];
        JsonStrings.TryDecodeKey(parsed.ProjectId, parsed.Text(value), scratch, out var id);
        return IdText.Normal(Encoding.UTF8.GetString(id));
    }

    static TransformError? Validate(byte[] value, ref ParsedEvent parsed) =>
        EventParser.Parse(value, ref parsed) is { Exists: true } fault ? Invalid(fault.Detail) : null;

    static TransformError Invalid(string message) => new(TransformError.InvalidEvent, message);
}
