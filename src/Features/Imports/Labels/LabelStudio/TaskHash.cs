using System.Security.Cryptography;
using System.Text.RegularExpressions;
using Pipeline.Features.Imports.LabelStudio;

namespace Pipeline.Features.Imports.Labels.LabelStudio;

/// <summary>
/// Hashes a task's data, regardless of how its JSON is formatted or ordered. Hashes are stored, so this can never
/// change.
/// </summary>
static partial class TaskHash
{
    /// <returns>Null if the task has no data.</returns>
    public static string? Of(LabelStudioObject? task)
    {
        if (task?.Field("data") is not { ValueKind: JsonValueKind.Object } data || data.GetPropertyCount() == 0)
            return null;
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        // Ignore the name of a single field. Label Studio stores the only field of an uploaded file as $undefined$, and
        // not all of its APIs and exports rename it.
        Append(hash, data.GetPropertyCount() == 1 ? data.EnumerateObject().First().Value : data);
        return Convert.ToHexStringLower(hash.GetHashAndReset(), 0, 16);
    }

    static void Append(IncrementalHash hash, JsonElement json)
    {
        void Write(string text) => hash.AppendData(Encoding.UTF8.GetBytes($"{json.ValueKind}{text.Length}:{text}"));
        if (json.ValueKind == JsonValueKind.Object)
        {
            Write($"{json.GetPropertyCount()}");
            foreach (var field in json.EnumerateObject().OrderBy(f => f.Name, StringComparer.Ordinal))
            {
                Write(field.Name);
                Append(hash, field.Value);
            }
        }
        else if (json.ValueKind == JsonValueKind.Array)
        {
            Write($"{json.GetArrayLength()}");
            foreach (var item in json.EnumerateArray())
                Append(hash, item);
        }
        else if (json.ValueKind == JsonValueKind.Number && json.TryGetDecimal(out var number))
            Write(number.ToString("G29", CultureInfo.InvariantCulture));
        else
            Write(UploadedFile().Replace(LabelStudioObject.TextOf(json), "upload/$1"));
    }

    /// <summary>
    /// Matches the path of an uploaded file, such as <c>/data/upload/2/ec1f822e-street.png</c>. The project and the
    /// random prefix are left out of the hash.
    /// </summary>
    [GeneratedRegex(@"^(?:\S{0,500}[/=])?upload/[0-9]+/[0-9a-f]{8}-([^/?]+)(?:\?\S*)?$")]
    private static partial Regex UploadedFile();
}
