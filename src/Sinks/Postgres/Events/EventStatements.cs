namespace Pipeline.Sinks.Postgres.Events;

/// <summary>
/// What the statements of a batch have in common. Their table names are unqualified, because the session's search_path
/// is the revision in which the partition was acquired.
/// </summary>
static class EventStatements
{
    /// <summary>
    /// The timeout keeps an unresponsive client from holding its transaction open for more than 5 s. Every statement
    /// must look up its rows by index. Otherwise, a plan that was cached while a table was small would scan the whole
    /// table for each batch.
    /// </summary>
    public const string SetUpSession = """
        SET idle_in_transaction_session_timeout = '5s'; SET client_min_messages = warning; SET random_page_cost = 1.1;
        SET enable_seqscan = off; SET jit = off;
        """;
}
