namespace Pipeline.Sinks.Envelopes;

/// <summary>
/// A Kafka record with its envelopes removed: Schema Registry frames, CloudEvents, and Kafka Connect's
/// <c>schema</c> and <c>payload</c>, nested in any order. It never throws, whatever the record contains.
/// </summary>
sealed class Envelope
{
    const int MaxLayers = 4;

    const string BehindFrame = "behind a Schema Registry frame";

    CloudEventAttributes? _attributes;

    Envelope(byte[] value) => (Content, Members) = (value, JsonMembers.Read(value));

    /// <summary>The payload of the innermost envelope, or the record's value if there is no envelope.</summary>
    public byte[] Content { get; private set; }

    /// <summary>Null unless <see cref="Content"/> is a JSON object.</summary>
    public JsonMembers? Members { get; private set; }

    /// <summary>
    /// Whether the content looks like an event. An event isn't unwrapped further, even if its custom fields have the
    /// same names as an envelope's.
    /// </summary>
    public bool IsEvent => Members is not null && (Members.Has("event_type") || Members.Has("user_id"));

    /// <summary>Where the content was found, for error messages. Null without an envelope.</summary>
    public string? Location { get; private set; }

    public static Envelope Open(byte[]? value, IEnumerable<KeyValuePair<string, byte[]?>> headers)
    {
        var envelope = new Envelope(value ?? []);
        envelope.ReadHeaders([.. headers]);
        var layers = 0;
        while (layers < MaxLayers && envelope.TryRemoveLayer())
            layers++;
        return envelope;
    }

    /// <summary>Returns the content, with missing fields filled in from the CloudEvents attributes.</summary>
    public byte[] ToEvent() =>
        _attributes is null || Members is null ? Content : Members.WithDefaults(_attributes.ToEventFields());

    void ReadHeaders(List<KeyValuePair<string, byte[]?>> headers)
    {
        string? GetHeader(string name) =>
            headers.FindLast(h => h.Key == name).Value is { } bytes ? Encoding.UTF8.GetString(bytes) : null;
        _attributes = CloudEventAttributes.Read(name => GetHeader($"ce_{name}"));
    }

    bool TryRemoveLayer()
    {
        // Don't remove two frames in a row. Avro and Protobuf payloads often start with a zero byte too.
        if (Location != BehindFrame && SchemaRegistryFrame.GetLength(Content) is { } length)
            return Unwrap(BehindFrame, Content[length..]);
        if (Members is not { } members || IsEvent)
            return false;
        if (CloudEventAttributes.Read(members.GetText) is { } attributes)
        {
            _attributes = attributes;
            var data = members.GetText("data_base64") is null
                ? members.GetContent("data")
                : members.DecodeBase64("data_base64");
            return Unwrap("the data of a CloudEvent", data);
        }
        if (members.Has("schema") && members.Has("payload"))
        {
            var isBytes = JsonMembers.Read(members.GetContent("schema"))?.GetText("type") == "bytes";
            var payload = isBytes ? members.DecodeBase64("payload") : members.GetContent("payload");
            return Unwrap("the payload of a Kafka Connect envelope", payload);
        }
        return false;
    }

    bool Unwrap(string location, byte[] content)
    {
        (Location, Content, Members) = (location, content, JsonMembers.Read(content));
        return true;
    }
}
