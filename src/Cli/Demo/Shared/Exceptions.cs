namespace Pipeline.Cli.Demo.Shared;

/// <summary>Thrown if the command line is invalid. The usage text is printed.</summary>
sealed class UsageException(string message) : Exception(message);

/// <summary>Thrown for an expected failure. Only the message is printed, without a stack trace.</summary>
sealed class FailureException(string message) : Exception(message);
