namespace Pipeline.Hosting.Http;

/// <summary>
/// The text that the audit log stores with a request's outcome. It must not identify a person, because erasures don't
/// change the audit log.
/// </summary>
sealed record AuditBody(string Text)
{
    public static void Record(HttpContext http, string text) => http.Features.Set(new AuditBody(text));

    public static void RecordJson(HttpContext http, object change) =>
        Record(http, JsonSerializer.Serialize(change, ApiJson.Options));
}

/// <summary>The second user affected by a change. The audit entry's body is a hash of this id.</summary>
sealed record AuditOtherUser(string UserId);
