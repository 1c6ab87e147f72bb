using Npgsql;
using Pipeline.Contracts;

namespace Pipeline.DevTool;

static class BooksArguments
{
    /// <summary>Reads <c>--postgres</c>, <c>--topic</c> and <c>--consumer</c>.</summary>
    public static ConservationReader OpenBooks(this Arguments arguments) =>
        new(
            ConnectionString(arguments.Text("postgres")),
            arguments.Text("topic", Topics.EfficiencyEvents),
            arguments.Text("consumer", ConservationReader.EventsPostgres)
        );

    /// <summary>Npgsql reads no URIs; psql and our environment variables use them.</summary>
    static string ConnectionString(string text)
    {
        if (
            !text.StartsWith("postgres", StringComparison.Ordinal)
            || !Uri.TryCreate(text, UriKind.Absolute, out var uri)
        )
            return Checked(text);
        var user = uri.UserInfo.Split(':', 2).Select(Uri.UnescapeDataString).ToArray();
        return new NpgsqlConnectionStringBuilder
        {
            Host = uri.Host,
            Port = uri.IsDefaultPort || uri.Port < 0 ? 5432 : uri.Port,
            Database = Uri.UnescapeDataString(uri.AbsolutePath.TrimStart('/')),
            Username = user[0],
            Password = user.Length > 1 ? user[1] : null,
        }.ConnectionString;
    }

    static string Checked(string text)
    {
        try
        {
            return new NpgsqlConnectionStringBuilder(text).ConnectionString;
        }
        catch (ArgumentException e)
        {
            throw new UsageException(
                $"--postgres must be a URI such as postgres://user:password@127.0.0.1:5432/database: {e.Message}"
            );
        }
    }
}
