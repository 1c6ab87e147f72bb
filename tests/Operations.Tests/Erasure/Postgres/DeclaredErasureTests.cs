using Pipeline.Features;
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
        await store.AcquireWriterAsync();
        await store.ExecuteAsync(
            $"""
            CREATE TABLE {name} (n int, tenant text, user_id text, reviewers text[], at timestamptz);
            INSERT INTO {name} VALUES (1, 't', 'ann', NULL, '2024-05-01'), (2, 't', 'bob', ARRAY['ann'], '2024-05-01'),
                (3, 't', 'ann', NULL, '2024-07-01'), (4, 't', 'bob', NULL, '2024-05-01'),
                (5, 'other', 'ann', ARRAY['ann'], '2024-05-01')
            """
        );
        var erasure = new PostgresErasure(store.Sessions, new([.. AllFeatures.Catalog.Tables, table], []));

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

    [Theory]
    [InlineData("received_at <= $3 AND at >= $4 AND at < $5", 0)]
    [InlineData("received_at <= $3 AND at IS NOT NULL", 1)]
    public async Task Rows_with_any_time_or_none_are_erased_and_verification_finds_rows_that_a_wrong_range_misses(
        string range,
        long missed
    )
    {
        var table = new TableDeclaration("control.examples", TableKind.Fact, "Examples")
        {
            Users = ["user_id"],
            Erasure = ErasureRule.Delete with { Range = range },
        };
        await using var store = await Store.MigratedAsync();
        await store.AcquireWriterAsync();
        await store.ExecuteAsync(
            """
            CREATE TABLE control.examples (tenant text, user_id text, at timestamptz, received_at timestamptz);
            INSERT INTO control.examples VALUES ('t', 'ann', NULL, '2024-05-01'),
                ('t', 'ann', '1900-01-01', '2024-05-01'), ('t', 'ann', '2024-05-01', now() + interval '1 day')
            """
        );
        var erasure = new PostgresErasure(store.Sessions, new([.. AllFeatures.Catalog.Tables, table], []));

        await erasure.EraseAsync(WholeUser, Cancellation);

        Assert.Equal(missed, (await erasure.FindAsync(WholeUser, Cancellation)).Values.Sum());
        Assert.Equal(1 + missed, await store.Database.ValueAsync<long>("SELECT count(*) FROM control.examples"));
    }

    [Theory]
    [InlineData("ann", "Ask Ann, not Joanna or ann2.", "Ask …, not Joanna or ann2.")]
    [InlineData("a.b+(c)\\", "a.b+(c)\\x axb+(c)\\", "…x axb+(c)\\")]
    [InlineData("张伟", "问张伟2026", "问…2026")]
    [InlineData("…", "Ask …", "Ask …")]
    public async Task An_id_is_removed_from_other_peoples_text_unless_it_is_part_of_a_word(
        string id,
        string text,
        string expected
    )
    {
        await using var store = await Store.MigratedAsync();
        await store.AcquireWriterAsync();
        await store.Database.RowsAsync(
            """
            INSERT INTO control.uncounted_work (uncounted_id, import_id, from_at, until_at, received_at, tenant,
                user_id, project_id, detail)
            VALUES (gen_random_uuid(), gen_random_uuid(), now(), now(), '2024-05-01', 't', 'bob', $1, $2)
            """,
            _ => 0,
            id,
            text
        );
        var (erasure, request) = (
            new PostgresErasure(store.Sessions, AllFeatures.Catalog),
            WholeUser with
            {
                UserId = id,
            }
        );
        Assert.Equal(["control.uncounted_work"], (await erasure.FindAsync(request, Cancellation)).Keys);

        await erasure.EraseAsync(request, Cancellation);

        Assert.Empty(await erasure.FindAsync(request, Cancellation));
        Assert.Equal(
            $"bob {expected}",
            await store.Database.ValueAsync<string>(
                "SELECT concat_ws(' ', user_id, project_id, detail) FROM control.uncounted_work"
            )
        );
    }

    [Theory]
    [InlineData("11")]
    [InlineData("cvat:3")]
    public async Task A_date_or_a_real_project_that_looks_like_the_id_stays_in_other_peoples_rows(string id)
    {
        await using var store = await Store.MigratedAsync();
        await store.AcquireWriterAsync();
        await store.ExecuteAsync(
            """
            INSERT INTO control.uncounted_work (uncounted_id, import_id, from_at, until_at, received_at, tenant,
                user_id, project_id, detail)
            VALUES (gen_random_uuid(), gen_random_uuid(), now(), now(), '2024-05-01', 't', 'bob', 'cvat:3', '2024-11-31');
            INSERT INTO rev_1.members VALUES ('t', 'cvat:3', 'bob')
            """
        );

        await new PostgresErasure(store.Sessions, AllFeatures.Catalog).EraseAsync(
            WholeUser with
            {
                UserId = id,
            },
            Cancellation
        );

        Assert.Equal(
            1,
            await store.CountAsync("control.uncounted_work WHERE detail = '2024-11-31' AND project_id = 'cvat:3'")
        );
    }

    [Fact]
    public async Task Names_keys_and_traffic_rules_are_erased_and_verified_only_with_the_whole_user()
    {
        await using var store = await Store.MigratedAsync();
        await store.AcquireWriterAsync();
        await store.ExecuteAsync(
            """
            INSERT INTO control.names VALUES ('t', 'user', 'ann', 'Ann'), ('t', 'project', 'ann', 'A project');
            INSERT INTO control.keys (id, hash, name, role, tenant, user_id, made_by)
                VALUES ('k', '', 'Ann', 'reader', 't', 'ann', 'admin');
            INSERT INTO control.switches (kind, user_id, made_by, expires_at) VALUES ('drop', 'ann', 'admin', now())
            """
        );
        var erasure = new PostgresErasure(store.Sessions, AllFeatures.Catalog);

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

    [Theory]
    [InlineData("control.notes")]
    [InlineData("rev_1.notes")]
    public async Task An_undeclared_table_stops_an_erasure_and_its_verification(string table)
    {
        await using var store = await Store.MigratedAsync();
        await store.ExecuteAsync($"CREATE TABLE {table} (user_id text)");
        var erasure = new PostgresErasure(store.Sessions, AllFeatures.Catalog);

        var error = await Assert.ThrowsAsync<InvalidOperationException>(() =>
            erasure.EraseAsync(WholeUser, Cancellation)
        );

        Assert.Contains(table, error.Message);
        await Assert.ThrowsAsync<InvalidOperationException>(() => erasure.FindAsync(WholeUser, Cancellation));
    }
}
