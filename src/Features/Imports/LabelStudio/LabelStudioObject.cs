using Pipeline.Features.Imports.Accounting;
using Pipeline.Features.People.Names;

namespace Pipeline.Features.Imports.LabelStudio;

/// <summary>
/// Reads the fields of a JSON object. It remembers the first error, so that a caller can read all fields and then check
/// once. A null field counts as missing.
/// </summary>
sealed class LabelStudioObject(JsonElement json)
{
    public const string Missing = "missing_field",
        Invalid = "invalid_value";

    (string Reason, string Detail)? _error;

    /// <summary>Runs a reader, and rejects the item if its field names can't be read.</summary>
    /// <returns>Null if the reader returns null.</returns>
    public static List<ImportedEvent>? ReadOrReject(
        JsonElement json,
        string location,
        ImportSession session,
        Func<LabelStudioObject, IEnumerable<ImportedEvent>?> read
    )
    {
        try
        {
            return read(new LabelStudioObject(json))?.ToList();
        }
        catch (InvalidOperationException)
        {
            // JsonElement throws this when it compares a property name that contains a lone surrogate.
            session.Reject(
                location,
                Invalid,
                "A field name contains an incomplete Unicode character, such as a lone \\ud83d."
            );
            return [];
        }
    }

    /// <returns>Whether there was an error, in which case the object was rejected.</returns>
    public bool RejectIfInvalid(string location, ImportSession session) =>
        RejectIfInvalid(new FileRow(location), session);

    /// <inheritdoc cref="RejectIfInvalid(string, ImportSession)"/>
    public bool RejectIfInvalid(FileRow row, ImportSession session)
    {
        if (_error is var (reason, detail))
            session.Reject(row, reason, detail);
        return _error is not null;
    }

    public bool Has(string name) => Field(name) is not null;

    /// <summary>Whether the field is present and null, as opposed to unknown in this version or format.</summary>
    public bool IsNull(string name) =>
        json.ValueKind == JsonValueKind.Object
        && json.TryGetProperty(name, out var value)
        && value.ValueKind == JsonValueKind.Null;

    /// <summary>Whether the field is missing, null or an empty string.</summary>
    public bool IsBlank(string name) => Field(name) is not { } value || TextOf(value).Length == 0;

    /// <summary>The items of an array, or a single value as one item.</summary>
    public IEnumerable<LabelStudioObject> Items(string name) =>
        Field(name) switch
        {
            { ValueKind: JsonValueKind.Array } array => array.EnumerateArray().Select(e => new LabelStudioObject(e)),
            { } single => [new LabelStudioObject(single)],
            null => [],
        };

    /// <summary>An empty string counts as missing.</summary>
    public string? Text(string name) =>
        Field(name) is { ValueKind: JsonValueKind.String } text && TextOf(text) is { Length: > 0 } found ? found : null;

    public bool? Flag(string name) =>
        Field(name) is { } value ? string.Equals(TextOf(value), "true", StringComparison.OrdinalIgnoreCase) : null;

    /// <summary>Reads a numeric id. Some formats embed the whole object instead of its id.</summary>
    public string? Id(string name)
    {
        var value = Field(name);
        if (value is { ValueKind: JsonValueKind.Object } embedded)
            value = new LabelStudioObject(embedded).Field("id");
        if (value is null)
            return null;
        // Some programs write 5 as 5.0 if the column has missing values.
        if (
            decimal.TryParse(
                TextOf(value.Value),
                NumberStyles.AllowDecimalPoint,
                CultureInfo.InvariantCulture,
                out var number
            )
            && number == decimal.Truncate(number)
        )
            return number.ToString("0", CultureInfo.InvariantCulture);
        SetError(Invalid, $"{name} must be a whole number, but it is {Describe(value.Value)}.");
        return null;
    }

    /// <summary>Reads the project's id, and records an error if there is neither an id nor a fallback.</summary>
    public string Project(string? fallback)
    {
        var id = Id("project") ?? fallback;
        if (id is null)
            SetError(Missing, "project is missing. Set default_project_id to the project's number in Label Studio.");
        return id!;
    }

    /// <summary>Records an error if the value is missing. Use the result only if there is no error.</summary>
    public T Required<T>(string name, T? value)
        where T : class
    {
        if (value is null)
            SetError(Missing, $"{name} is missing.");
        return value!;
    }

    /// <inheritdoc cref="Required{T}(string, T)"/>
    public T Required<T>(string name, T? value)
        where T : struct
    {
        if (value is null)
            SetError(Missing, $"{name} is missing.");
        return value.GetValueOrDefault();
    }

    /// <summary>A time without an offset is UTC, because the server stores UTC.</summary>
    public DateTimeOffset? Time(string name)
    {
        if (Field(name) is not { } value)
            return null;
        var text = TextOf(value);
        if (
            TimeForms.TryParse(Encoding.UTF8.GetBytes(text), out var us)
            || TimeForms.TryParse(Encoding.UTF8.GetBytes(text + "Z"), out us)
        )
            return UnixTime.FromUs(us);
        SetError(Invalid, $"{name} must be a time such as 2026-12-01T09:00:00Z, but it is {Describe(value)}.");
        return null;
    }

    /// <summary>
    /// Reads a field in seconds and converts it to milliseconds. A negative value means that the clock was set back,
    /// and is ignored.
    /// </summary>
    public double? Milliseconds(string name)
    {
        if (Field(name) is not { } value)
            return null;
        if (
            double.TryParse(TextOf(value), NumberStyles.Float, CultureInfo.InvariantCulture, out var seconds)
            && double.IsFinite(seconds * 1000)
        )
            return seconds < 0 ? null : Math.Round(seconds * 1000, 3);
        SetError(Invalid, $"{name} must be a number of seconds, but it is {Describe(value)}.");
        return null;
    }

    /// <summary>
    /// Reads a user's id or e-mail address. If the field holds the whole user, it also records the user's name.
    /// </summary>
    public string? User(string name, ImportSession session)
    {
        var person = Field(name) is { ValueKind: JsonValueKind.Object } whole ? new LabelStudioObject(whole) : null;
        var email =
            person is null ? Text(name)
            : person.Has("id") ? null
            : person.Text("email");
        var isEmail = email?.Contains('@', StringComparison.Ordinal) == true;
        if ((isEmail ? email : Id(name)) is not { } key)
            return null;
        var id = session.QualifyId(key);
        if (isEmail)
            session.Warn(
                "user_without_id",
                "Some people are identified by e-mail address. Webhooks and the JSON export use their numbers, so "
                    + "work that arrives that way is listed under another user."
            );
        if (person is not null)
        {
            var fullName = $"{person.Text("first_name")} {person.Text("last_name")}";
            session.SetName(
                NamedKind.User,
                id,
                string.IsNullOrWhiteSpace(fullName) ? person.Text("username") ?? person.Text("email") : fullName
            );
        }
        return id;
    }

    /// <summary>The name and the text of a field, for the report.</summary>
    public static (string Name, string Text) ToColumn(JsonProperty field)
    {
        try
        {
            return (field.Name, field.Value.ValueKind == JsonValueKind.Null ? "" : TextOf(field.Value));
        }
        catch (InvalidOperationException)
        {
            // A name with a lone surrogate.
            return ("", "");
        }
    }

    /// <summary>Wraps the same JSON again, so that errors in the copy don't affect this instance.</summary>
    public LabelStudioObject Copy() => new(json);

    public JsonElement? Field(string name) =>
        json.ValueKind == JsonValueKind.Object
        && json.TryGetProperty(name, out var value)
        && value.ValueKind != JsonValueKind.Null
            ? value
            : null;

    void SetError(string reason, string detail) => _error ??= (reason, detail);

    public static string TextOf(JsonElement value)
    {
        try
        {
            return value.ValueKind == JsonValueKind.String ? value.GetString()!.Trim() : value.GetRawText();
        }
        catch (InvalidOperationException)
        {
            // A lone surrogate, as left by truncating an emoji. Return the text with its escapes.
            return value.GetRawText().Trim('"');
        }
    }

    /// <summary>Objects and arrays aren't shown, because a project includes a password.</summary>
    static string Describe(JsonElement value) =>
        value.ValueKind switch
        {
            JsonValueKind.Object => "an object",
            JsonValueKind.Array => "an array",
            _ => NearNames.Shown(value.GetRawText()),
        };
}
