namespace Pipeline.Hosting.Http;

static class ApiJson
{
    /// <summary>
    /// The JSON options of the HTTP API. Property names are snake_case, and dictionary keys are unchanged.
    /// </summary>
    public static readonly JsonSerializerOptions Options = new(JsonSerializerDefaults.Web)
    {
        PropertyNamingPolicy = JsonNamingPolicy.SnakeCaseLower,
        DictionaryKeyPolicy = null,
    };
}
