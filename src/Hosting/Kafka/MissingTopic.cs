using Confluent.Kafka;

namespace Pipeline.Hosting.Kafka;

/// <summary>A configured topic that doesn't exist in Kafka, or that this client isn't authorized to access.</summary>
/// <param name="Setting">The setting in <c>Pipeline:Kafka</c> that names the topic.</param>
sealed record MissingTopic(string Name, string Setting, ErrorCode Code)
{
    public const string Fix =
        "correct the setting, or create the topic and allow access to it; the processors create their own topics when they start";

    const string Prefix = "the Kafka topic ";

    public static bool MatchesError(Error error) =>
        error.Code
            is ErrorCode.UnknownTopicOrPart
                or ErrorCode.Local_UnknownTopic
                or ErrorCode.TopicException
                or ErrorCode.TopicAuthorizationFailed;

    /// <summary>Recognizes <see cref="Message"/> in a dependency's last error.</summary>
    public static bool MatchesMessage(string? error) => error?.StartsWith(Prefix, StringComparison.Ordinal) == true;

    /// <summary>Returns the topic's name from a <see cref="Message"/>.</summary>
    public static string NameIn(string message) =>
        MatchesMessage(message) ? message[Prefix.Length..].Split(' ')[0] : message;

    public string Message =>
        $"{Prefix}{Name} (Pipeline:Kafka:{Setting}) "
        + (Code == ErrorCode.TopicAuthorizationFailed ? "is denied by the broker's ACLs" : "does not exist");
}
