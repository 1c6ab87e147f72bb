using System.Text.RegularExpressions;
using Pipeline.Features;
using Pipeline.Operations.Erasure.Postgres;
using Pipeline.Operations.Replays.History;
using Pipeline.Sinks.Postgres.Schema;
using Pipeline.Sinks.Postgres.Schema.Declarations;
using Pipeline.Sinks.Redaction;
using Pipeline.Support;

namespace Pipeline.Sinks.Tests.Postgres.Schema.Declarations;

public sealed partial class DeclaredTablesTests
{
    static readonly string[] Sources =
    [
        .. from project in Directory.GetDirectories(Path.Combine(Repository.Root, "src"))
        where Directory.GetFiles(project, "*.csproj").Length > 0
        from file in Directory.GetFiles(project, "*.cs", SearchOption.AllDirectories)
        select file,
    ];

    static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task The_declarations_match_the_migrated_schema()
    {
        await using var store = await Store.MigratedAsync();
        await store.ExecuteAsync("BEGIN; SET LOCAL search_path = rev_1; SELECT ensure_week(now()); COMMIT");

        var problems = await DeclarationCheck.ProblemsAsync(store.Database, AllFeatures.Catalog.Tables);

        Assert.True(problems is [], string.Join('\n', problems));
    }

    [Fact]
    public async Task Missing_and_wrong_declarations_are_reported()
    {
        await using var store = await Store.MigratedAsync();
        await store.ExecuteAsync(
            """
            CREATE TABLE control.x_undeclared (n int); CREATE TABLE rev_1.x_undeclared (n int);
            CREATE TABLE control.x_columns (user_id text, approved_by text[], first control.first_event, due_by date);
            CREATE TABLE control.x_twice (n int); CREATE UNLOGGED TABLE rev_1.x_rules (user_id text, name text)
            """
        );
        TableDeclaration[] tables =
        [
            new("control.x_absent", TableKind.Fact, ""),
            new("control.x_columns", TableKind.Fact, "") { Users = ["usr_id"], Erasure = ErasureRule.Delete },
            new("control.x_twice", TableKind.Fact, ""),
            new("control.x_twice", TableKind.State, ""),
            new("revision.x_rules", TableKind.Decision, "") { Users = ["user_id"], PersonalData = ["name"] },
        ];
        string[] expected =
        [
            "control.x_undeclared is not declared",
            "revision.x_undeclared is not declared",
            "control.x_absent is declared, but",
            "control.x_columns has no column usr_id",
            "control.x_columns may name a person in user_id",
            "control.x_columns may name a person in approved_by",
            "control.x_columns may name a person in first",
            "control.x_twice is declared more than once",
            "revision.x_rules is unlogged",
            "revision.x_rules has Users",
            "revision.x_rules has PersonalData",
            "revision.x_rules must have a Replay rule",
            "revision.x_rules holds decisions",
        ];

        var problems = await DeclarationCheck.ProblemsAsync(store.Database, tables);

        Assert.All(expected, start => Assert.Contains(problems, p => p.StartsWith(start, StringComparison.Ordinal)));
        Assert.Equal(expected.Length, problems.Count(p => p.Contains(".x_", StringComparison.Ordinal)));
    }

    [Fact]
    public async Task All_declared_SQL_runs_and_a_new_database_counts_as_unused()
    {
        await using var store = await Store.MigratedAsync();
        foreach (var table in AllFeatures.Catalog.Tables)
        {
            var name = table.NameIn("rev_1");
            if (table.InUseFilter is { } filter)
                Assert.True(await store.CountAsync($"{name} WHERE {filter}") == 0, $"{name} would block a restore.");
            foreach (var column in table.Users)
                await store.ExecuteAsync($"SELECT {column.IdsSql} FROM {name} WHERE {table.TenantFilter}", "t");
            if (table.AfterRestore?.SqlFor(name) is { } correct)
                await store.ExecuteAsync(correct);
            if (table.Retention?.SqlFor(name) is { } expire)
                await store.ExecuteAsync(expire, DateTime.UtcNow);
        }
        await using var session = await store.Sessions.OpenConnectionAsync(Cancellation);
        var request = new ErasureRequest(Guid.NewGuid(), "t", "ann", DateTime.UtcNow, null, null);
        foreach (var schema in (string[])["control", "rev_1"])
            await new DeclaredErasure(session, schema, AllFeatures.Catalog.Tables).EraseAsync(
                request,
                [],
                Cancellation
            );
        Assert.Empty(await new PostgresErasure(store.Sessions, AllFeatures.Catalog).FindAsync(request, Cancellation));
        await Migrations.AddRevisionAsync(session, "rev_2", Cancellation);
        await using var transaction = await session.BeginTransactionAsync(Cancellation);
        await new EarlierRows(session, AllFeatures.Catalog, "rev_2", "rev_1", DateTime.UtcNow).CopyAsync(Cancellation);
    }

    [Fact]
    public void The_catalog_has_the_declarations_of_every_project() =>
        Assert.Equal(
            DeclaringFiles().Keys.Order(StringComparer.Ordinal),
            AllFeatures.Catalog.Tables.Select(t => t.FullName)
        );

    [Fact]
    public void Every_step_is_registered() =>
        Assert.Equal(
            typeof(AllFeatures)
                .Assembly.GetTypes()
                .Where(t => t.IsClass && t.IsAssignableTo(typeof(IDataStep)))
                .Select(t => t.Name)
                .Order(),
            AllFeatures.Catalog.Steps<IDataStep>().Select(step => step.GetType().Name).Order()
        );

    [Fact]
    public void The_pipeline_queries_no_table_of_a_feature()
    {
        var tables = DataCatalog.DeclaredIn(typeof(FeatureTables)).Select(t => Regex.Escape(t.FullName));
        var names = new Regex($@"\b({string.Join('|', tables)})\b");

        Assert.Empty(
            from file in Sources
            where Path.GetRelativePath(Repository.Root, file).Split('/')[1] is "Sinks" or "Analysis" or "Operations"
            from match in names.Matches(File.ReadAllText(file))
            select $"{file}: {match.Value}"
        );
    }

    [Fact]
    [Lint]
    public void The_table_index_is_up_to_date() =>
        GeneratedFile.AssertCurrent(
            "docs/reference/database-tables.md",
            TableIndex.Write(DeclaringFiles()),
            "DeclaredTables"
        );

    [Fact]
    [Lint]
    public async Task The_schema_script_is_up_to_date_and_creates_the_same_schema()
    {
        await using var store = await Store.MigratedAsync();
        await using var copy = await Store.EmptyAsync();
        var script = await SchemaScript.ReadAsync(store.Database);

        GeneratedFile.AssertCurrent("docs/reference/schema.sql", script, "DeclaredTables");
        await copy.ExecuteAsync(script);
        Assert.Equal(script, await SchemaScript.ReadAsync(copy.Database));
    }

    static Dictionary<string, string> DeclaringFiles() =>
        (
            from file in Sources
            where Path.GetFileName(file) == "Tables.cs"
            from name in QuotedTableName().Matches(File.ReadAllText(file))
            select (name.Value.Trim('"'), Path.GetRelativePath(Repository.Root, file))
        ).ToDictionary();

    [GeneratedRegex(@"""(control|revision)\.\w+""")]
    private static partial Regex QuotedTableName();
}
