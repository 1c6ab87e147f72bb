using System.Text.Encodings.Web;
using Json.Patch;

namespace Pipeline.Operations.DeadLetters.Redrive;

/// <summary>A JSON Patch (RFC 6902) for events. Other fields keep their values, and numbers keep every digit.</summary>
sealed class EventPatch
{
    /// <summary>Non-ASCII characters need no escaping, because the events go to a topic, not into HTML.</summary>
    static readonly JsonSerializerOptions Unescaped = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    /// <summary>A patch is ambiguous if two fields have the same name.</summary>
    static readonly JsonDocumentOptions NoDuplicates = new() { AllowDuplicateProperties = false };

    readonly JsonPatch _patch;

    EventPatch(JsonPatch patch) => _patch = patch;

    /// <returns>Null on success, otherwise the rest of a sentence that starts with "patch".</returns>
    public static string? TryRead(JsonNode? json, out EventPatch? patch)
    {
        patch = null;
        if (json is null)
            return null;
        try
        {
            if (json is JsonArray && json.Deserialize<JsonPatch>() is { Operations.Count: > 0 } parsed)
                patch = new EventPatch(parsed);
            return patch is null ? "must be an array with at least one operation." : null;
        }
        catch (Exception e) when (IsInvalidInput(e))
        {
            return $"is not a valid JSON Patch: {e.Message}";
        }
    }

    /// <returns>Null on success, otherwise why the patch doesn't apply to this event.</returns>
    public string? TryApply(byte[] value, out byte[] patched)
    {
        patched = value;
        try
        {
            var document = JsonNode.Parse(value, documentOptions: NoDuplicates);
            foreach (var operation in _patch.Operations)
                if (TryApply(operation, ref document) is { } error)
                    return $"The patch does not apply to this event: {error}";
            patched = JsonSerializer.SerializeToUtf8Bytes(document, Unescaped);
            return null;
        }
        catch (Exception e) when (IsInvalidInput(e))
        {
            return $"The record cannot be patched: {e.Message}";
        }
    }

    static string? TryApply(PatchOperation operation, ref JsonNode? document)
    {
        // RFC 6902 allows the root as the target of these operations, but the library rejects it.
        if (operation is { Op: OperationType.Copy or OperationType.Move } && operation.Path.ToString() == "")
            return operation.From.TryEvaluate(document, out document)
                ? null
                : $"Source path `{operation.From}` could not be reached.";
        var result = new JsonPatch(operation).Apply(document);
        document = result.Result;
        return result.Error;
    }

    /// <summary>
    /// Invalid input has no exception type of its own. A lone surrogate is an invalid operation once the string is
    /// read, and the library throws general exceptions for very long paths and very large numbers.
    /// </summary>
    static bool IsInvalidInput(Exception e) => e is not OutOfMemoryException;
}
