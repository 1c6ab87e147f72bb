using Pipeline.Operations.Erasure.Postgres;
using Pipeline.Sinks.Postgres.Schema.Declarations;
using Pipeline.Sinks.Redaction;
using Pipeline.Support;

namespace Pipeline.Operations.Tests.Erasure.Postgres;

public sealed class DeclaredErasureTests
{
    static readonly ErasureRequest WholeUser = new(Guid.NewGuid(), "t", "ann", DateTime.UtcNow, null, null),
        UntilJune = WholeUser with { To = new DateTime(2024, 6, 1, 0, 0, 0, DateTimeKind.Utc) };

    static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("control.examples")]
    [InlineData("revision.examples")]
    public async Task A_declaration_is_enough_to_erase_count_and_verify_a_new_table(string fullName)
    {
        var table = new TableDeclaration(fullName, TableKind.Derived, "Examples")
        {
            Users = ["user_id", UserColumn.InArray("reviewers")],
            Erasure = ErasureRule.Delete with { Range = "at >= $4 AND at < $5", CountedAs = "examples" },
        };
        var name = table.NameIn("rev_1");
        await using var store = await Store.MigratedAsync();
        await store.OwnerAsync();
        await store.ExecuteAsync(
            $"""
            CREATE TABLE {name} (n int, tenant text, user_id text, reviewers text[], at timestamptz);
            INSERT INTO {name} VALUES (1, 't', 'ann', NULL, '2024-05-01'), (2, 't', 'bob', ARRAY['ann'], '2024-05-01'),
                (3, 't', 'ann', NULL, '2024-07-01'), (4, 't', 'bob', NULL, '2024-05-01'),
                (5, 'other', 'ann', ARRAY['ann'], '2024-05-01')
            """
        );
        var erasure = new PostgresErasure(store.Sessions) { Tables = [.. DeclaredTables.All, table] };

        foreach (var (request, rows) in new[] { (UntilJune, 2L), (WholeUser, 1L) })
        {
            Assert.Equal(
                KeyValuePair.Create(name, rows),
                Assert.Single(await erasure.FindAsync(request, Cancellation))
            );
            Assert.Equal(rows, (await erasure.EraseAsync(request, Cancellation))["examples"]);
            Assert.Empty(await erasure.FindAsync(request, Cancellation));
        }

        Assert.Equal([4, 5], await store.Database.RowsAsync($"SELECT n FROM {name} ORDER BY n", r => r.GetInt32(0)));
    }

    [Fact]
    public async Task Names_keys_and_traffic_rules_are_erased_and_verified_only_with_the_whole_user()
    {
        await using var store = await Store.MigratedAsync();
        await store.OwnerAsync();
        await store.ExecuteAsync(
            """
            INSERT INTO control.names VALUES ('t', 'user', 'ann', 'Ann'), ('t', 'project', 'ann', 'A project');
            INSERT INTO control.keys (id, hash, name, role, tenant, user_id, made_by)
                VALUES ('k', '', 'Ann', 'reader', 't', 'ann', 'admin');
            INSERT INTO control.switches (kind, user_id, made_by, expires_at) VALUES ('drop', 'ann', 'admin', now())
            """
        );
        var erasure = new PostgresErasure(store.Sessions);

        await erasure.EraseAsync(UntilJune, Cancellation);
        Assert.Empty(await erasure.FindAsync(UntilJune, Cancellation));
        await store.ExecuteAsync("INSERT INTO rev_1.members VALUES ('t', 'p', 'ann')");
        Assert.Equal(
            ["control.keys", "control.names", "control.switches", "rev_1.members"],
            (await erasure.FindAsync(WholeUser, Cancellation)).Keys.Order()
        );

        var receipt = await erasure.EraseAsync(WholeUser, Cancellation);
        Assert.Empty(await erasure.FindAsync(WholeUser, Cancellation));
        Assert.Equal("A project", await store.Database.ValueAsync<string>("SELECT name FROM control.names"));
        Assert.Equal(
            ["aggregates", "analyses", "dead_letters", "events", "objects", "scheduled_runs", "tasks"],
            receipt.Keys.Order()
        );
    }
}
