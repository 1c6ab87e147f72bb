using System.Data.Common;
using Pipeline.Hosting.Kafka;
using Pipeline.Hosting.Settings;

namespace Pipeline.Hosting.Lifetime;

/// <summary>
/// Turns an exception that ends the <c>pipeline</c> command or a host into one line on standard error and an exit code.
/// The codes are documented in docs/install/packages.md.
/// </summary>
static class CommandErrors
{
    const int FailedExitCode = 1,
        UnreachableExitCode = 3;

    const string DebugVariable = "PIPELINE_DEBUG";

    /// <param name="describe">
    /// Describes exceptions from libraries that this project doesn't reference. Returns null for other exceptions.
    /// </param>
    public static async Task<int> RunAsync(string program, Func<Exception, string?> describe, Func<Task<int>> run)
    {
        try
        {
            return await run();
        }
        catch (Exception e)
        {
            var kafkaError = KafkaErrors.Describe(e);
            var message = Passwords.Hide(describe(e) ?? kafkaError ?? Describe(e));
            try
            {
                Console.Error.WriteLine(
                    $"{program}: {string.Concat(message.Select(c => char.IsControl(c) ? ' ' : c))}"
                );
                if (Environment.GetEnvironmentVariable(DebugVariable) == "1")
                    Console.Error.WriteLine(e);
            }
            catch (Exception writeError) when (writeError is IOException or UnauthorizedAccessException)
            {
                // Standard error is closed or full, so only the exit code reports the failure.
            }
            // A database error without a SQLSTATE comes from the client, and means that the server didn't respond.
            return e is DbException { SqlState: null } || kafkaError is not null ? UnreachableExitCode : FailedExitCode;
        }
    }

    static string Describe(Exception e) =>
        e switch
        {
            IOException or UnauthorizedAccessException when e.Source == "System.Console" =>
                $"Cannot use standard input or output: {e.GetBaseException().Message}",
            OperationCanceledException => "Canceled.",
            NullReferenceException or InvalidCastException or IndexOutOfRangeException or KeyNotFoundException =>
                $"Internal error: {e.Message} Set {DebugVariable}=1 to get the stack trace for a bug report.",
            _ when e.GetBaseException().Message is var cause && !e.Message.Contains(cause, StringComparison.Ordinal) =>
                $"{e.Message} {cause}",
            _ => e.Message,
        };
}
