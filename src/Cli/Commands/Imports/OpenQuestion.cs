namespace Pipeline.Cli.Commands.Imports;

/// <summary>What Ingest asks before it stores a file, in a dry run's report or in an error response.</summary>
sealed class OpenQuestion(JsonNode question, JsonNode? changes)
{
    const string ZoneParameter = "time_zone";

    JsonArray Choices => question["choices"]!.AsArray();

    /// <summary>There are too many zones to list, so the user may type one.</summary>
    bool AsksForZone => (string?)question["parameter"] == ZoneParameter;

    /// <returns>Null if the response has no question.</returns>
    public static OpenQuestion? Of(JsonNode? response) =>
        (response?["question"] ?? response) is { } question && question["choices"] is JsonArray
            ? new(question, response!["changes"])
            : null;

    /// <summary>Writes the question for a user who can't be asked, with the options of each answer.</summary>
    public void Write(TextWriter output)
    {
        WriteCause(output);
        if (Choices.Count > 0)
            output.WriteLine("\nAnswer with one of these options:");
        foreach (var choice in Choices)
        {
            var options = ParametersOf(choice).Select(SuggestedMapping.FormatOption);
            output.WriteLine($"  {TerminalText.Escape(string.Join(' ', options))}\n      {Describe(choice)}");
        }
    }

    /// <returns>The parameters of the answer, or null if the user gave none.</returns>
    public IEnumerable<KeyValuePair<string, string?>>? Ask()
    {
        WriteCause(Console.Out);
        if (Choices.Count == 0 && !AsksForZone)
            return null;
        Console.WriteLine();
        foreach (var (index, choice) in Choices.Index())
            Console.WriteLine($"  {index + 1}. {Describe(choice)}");
        Console.Write(
            AsksForZone
                ? "Enter a time zone such as Europe/Berlin, or nothing to cancel: "
                : "Enter the number of your answer, or nothing to cancel: "
        );
        var answer = Console.ReadLine()?.Trim();
        return int.TryParse(answer, CultureInfo.InvariantCulture, out var number)
            && number > 0
            && number <= Choices.Count
                ? ParametersOf(Choices[number - 1])
            : AsksForZone && answer is { Length: > 0 }
                ?
                [
                    .. Choices.Take(1).SelectMany(ParametersOf).Where(p => p.Key != ZoneParameter),
                    new(ZoneParameter, answer),
                ]
            : null;
    }

    void WriteCause(TextWriter output)
    {
        ImportListing.WriteText(output, "Nothing is stored until this is settled", (string)question["detail"]!);
        if (changes is not null)
            ImportListing.WriteChanges(output, changes);
    }

    static IEnumerable<KeyValuePair<string, string?>> ParametersOf(JsonNode? choice) =>
        choice!["parameters"]!.AsObject().Select(p => KeyValuePair.Create(p.Key, (string?)p.Value));

    static string Describe(JsonNode? choice) =>
        TerminalText.Escape((string)choice!["label"]!)
        + ((double?)choice["hours"] is { } hours ? FormattableString.Invariant($" ({hours:0.##} hours)") : "");
}
