using Pipeline.Sinks.Postgres.Schema.Declarations;

namespace Pipeline.Sinks;

static partial class SinkTables
{
    static TableDeclaration AppliedMigrations =>
        new("control.migrations", TableKind.State, "The applied migrations, with their checksums")
        {
            InUseFilter = null,
            AfterRestore = new("Other revisions are removed"),
        };

    static TableDeclaration Conversions =>
        new("control.conversions", TableKind.State, "The conversions of stored data that have yet to run")
        {
            InUseFilter = null,
        };

    static TableDeclaration Live =>
        new("control.live", TableKind.State, "The revision that is read and written")
        {
            // Hosts wait for this row, so omitting it keeps them from using a partly restored database.
            IsBackedUp = false,
            InUseFilter = null,
        };
}
