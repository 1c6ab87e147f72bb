using Pipeline.Features;
using Pipeline.Sinks.Postgres.Schema;

namespace Pipeline.Support;

/// <summary>Lets a test store rows in the form of an earlier release, and then converts them.</summary>
public static class EarlierSchema
{
    const string UndoConversions = """
        DROP TABLE control.conversions;
        ALTER TABLE control.plans DROP CONSTRAINT plans_one_total;
        DO $$
        DECLARE revision text;
        BEGIN
            FOR revision IN SELECT schema FROM control.migrations WHERE version = 93 LOOP
                EXECUTE format($sql$
                    ALTER TABLE %1$s.task_times DROP CONSTRAINT task_times_buckets;
                    ALTER TABLE %1$s.objects ADD COLUMN rules smallint DEFAULT 2;
                    ALTER TABLE %1$s.days_state ADD COLUMN objects_page bigint DEFAULT 0;
                    ALTER TABLE %1$s.activity_days DROP CONSTRAINT activity_days_sums;
                    CREATE FUNCTION %1$s.clear_read_offset() RETURNS int RETURN 0$sql$, revision);
            END LOOP;
        END $$;
        DELETE FROM control.migrations WHERE version IN (92, 93);
        """;

    /// <summary>Returns to the schema before the conversions, and runs <paramref name="sql"/> there.</summary>
    public static async Task StoreAsEarlierReleaseAsync(this TestDatabase database, string sql)
    {
        await using var command = database.Source.CreateCommand(UndoConversions + sql);
        await command.ExecuteNonQueryAsync();
    }

    /// <returns>The names of the migrations and conversions that ran.</returns>
    public static async Task<IReadOnlyList<string>> UpgradeAsync(this TestDatabase database) =>
        await new Migrations(database.Source).ApplyAndConvertAsync(AllFeatures.Catalog, CancellationToken.None);
}
