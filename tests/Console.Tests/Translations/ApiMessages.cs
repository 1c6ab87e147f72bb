namespace Pipeline.Console.Tests.Translations;

/// <summary>The API's text about imports and pay, which the console translates. Paths are prefixes below <c>src</c>.</summary>
static class ApiMessages
{
    /// <summary>Import messages contain phrases such as "row 3", and the console also shows phrases alone.</summary>
    static readonly string[] PhrasesAndSentences = ["Features/Imports/", "Hosting/Http/Queries/QueryRule"];

    static readonly string[] Sentences =
    [
        "Features/Pay/",
        "Features/Statistics/Completeness/IncompleteReason",
        "Hosting/Http/CsvText",
        "Hosting/Http/IdRules",
        "Hosting/Http/RequestBody",
        "Sinks/Postgres/StoreFilter",
        "Sinks/Postgres/TenantQueryLimit",
        "Sinks/Queries/TimeParameters",
    ];

    /// <summary>Files with words that importers look for, or with text that the console doesn't show.</summary>
    static readonly string[] SkippedFiles =
    [
        "ChineseNames",
        "ChineseText",
        "ColumnGuesses",
        "ColumnNames",
        "CvatMapping",
        "ImportReport",
        "InformalDurations",
        "LabelboxRows",
        "MissedErasureWorker",
        "NameHints",
        "PayRestore",
        "RememberedSettings",
        "SharedNames",
        "StatementFile",
        "TableFormats",
        "Tables",
        "TaskStates",
        "TimeOffCells",
    ];

    /// <summary>What the rules can't find, such as single words and text that is put together at run time.</summary>
    static readonly string[] Additions =
    [
        "{0}.",
        "{0} ({1})",
        "{0} (item {1})",
        "{0} (line {1})",
        "{0} (row {1})",
        "{0} and {1} look alike but are counted separately",
        "{0} and {1}, {2} and {3} look alike but are counted separately",
        "{0} and {1}, {2} and {3}, {4} and {5} look alike but are counted separately",
        "Add up {0} and {1}",
        "Deduct {0} ({1})",
        "Durations are written like 90 min or 1:30:00, and ranges like 9:00-17:00, 22:00-6:00 or 9 AM-5 PM.",
        "items {0}",
        "lines {0}",
        "rows {0}",
        "duration={0}",
        "timestamp={0}",
        "timestamp={0} or {1}",
        "submit",
        "submit and mark_invalid",
        "submit and mark_valid",
        "Table",
        "The last attempt failed: {0}",
        "timestamp must be between the year 2000 and 24 hours after the event is received; {0} was sent.",
        "If the client's clock may be wrong, send its current time in the X-Sent-At header.",
    ];

    public static List<string> Templates(string sourceFolder)
    {
        var files = Directory
            .EnumerateFiles(sourceFolder, "*.cs", SearchOption.AllDirectories)
            .Select(path => Path.GetRelativePath(sourceFolder, path))
            .Where(path => !path.Contains("/obj/", StringComparison.Ordinal))
            .Where(path => !SkippedFiles.Contains(Path.GetFileNameWithoutExtension(path)))
            .Order(StringComparer.Ordinal)
            .ToList();

        return [.. In(PhrasesAndSentences).Union(In(Sentences).Where(text => text.EndsWith('.'))).Union(Additions)];

        IEnumerable<string> In(string[] prefixes) =>
            files
                .Where(path => prefixes.Any(prefix => path.StartsWith(prefix, StringComparison.Ordinal)))
                .SelectMany(path => MessageTemplates.In(File.ReadAllText(Path.Combine(sourceFolder, path))));
    }
}
