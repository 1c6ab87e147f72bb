using System.Text;
using System.Text.Json;

namespace Pipeline.Helpers.Samples;

/// <summary>Record values as common Kafka producers write them.</summary>
public static class Wrapped
{
    /// <summary>Confluent's magic byte and the schema id 12.</summary>
    public static byte[] Frame => [0, 0, 0, 0, 12];

    /// <summary>The strings "annotation" and "ann", and the long 5000.</summary>
    public static byte[] Avro => [20, .. "annotation"u8, 6, .. "ann"u8, 0x90, 0x4E];

    /// <summary>The same values, in the fields 1 to 3.</summary>
    public static byte[] Protobuf => [0x0A, 10, .. "annotation"u8, 0x12, 3, .. "ann"u8, 0x18, 0x88, 0x27];

    public static byte[] Framed(string json) => [.. Frame, .. Encoding.UTF8.GetBytes(json)];

    public static string Connect(string payload, string type = "struct") =>
        $$"""{"schema":{"type":"{{type}}","optional":false},"payload":{{payload}}}""";

    public static string CloudEvent(string data, string id = "1", string member = "data", string source = "/tool") =>
        $$"""{"specversion":"1.0","id":"{{id}}","source":"{{source}}","type":"com.example.annotation","time":"2026-07-06T11:00:00+02:00","{{member}}":{{data}}}""";

    public static string CloudEventBase64(string data, string id = "1") => CloudEvent(Base64(data), id, "data_base64");

    public static string Debezium(string op, string before, string after) =>
        $$"""{"before":{{before}},"after":{{after}},"source":{"connector":"postgresql"},"op":"{{op}}","ts_ms":1783328400000}""";

    /// <summary>The text as a JSON string.</summary>
    public static string Quoted(string text) => JsonSerializer.Serialize(text);

    /// <summary>The text in Base64, as a JSON string.</summary>
    public static string Base64(string text) => $"\"{Convert.ToBase64String(Encoding.UTF8.GetBytes(text))}\"";
}
