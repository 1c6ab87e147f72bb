namespace Pipeline.Cli.Commands;

/// <summary>Prints the result of <c>pipeline trail --user</c>.</summary>
static class UserTrailListing
{
    public static int Write(ParseResult parsed, JsonNode trail)
    {
        if (parsed.GetValue(Listing.Json))
        {
            Listing.Write(trail);
            return CommandLine.Success;
        }
        Listing.Write(
            parsed,
            trail["entries"]!.AsArray(),
            ("state", "state"),
            ("count", "count"),
            ("scope", "scope"),
            ("from", "from"),
            ("to", "to"),
            ("detail", "detail")
        );
        foreach (var note in trail["notes"]!.AsArray())
            Console.Error.WriteLine(TerminalText.Escape($"{note}"));
        return CommandLine.Success;
    }
}
