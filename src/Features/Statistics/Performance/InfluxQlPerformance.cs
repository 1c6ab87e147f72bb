using Pipeline.Sinks.Influx;

namespace Pipeline.Features.Statistics.Performance;

/// <summary>The performance query in InfluxQL. The caller's values are sent as <c>params</c>, never as text.</summary>
static class InfluxQlPerformance
{
    static readonly string Means = string.Join(
        ", ",
        PerformanceSeriesBuilder.Fields.Select(f => $"mean(\"{f.Name()}\") AS \"{f.Name()}\"")
    );

    /// <summary>What InfluxDB returns instead of the whole JSON response if a value is infinite.</summary>
    static ReadOnlySpan<byte> UnsupportedValue => "json: unsupported value: "u8;

    /// <summary>
    /// The server's row limit doesn't apply to chunks, and one chunk holds a whole window. A CSV response wouldn't
    /// show that it was truncated.
    /// </summary>
    public const string WithoutRowLimit = "&chunked=true&chunk_size=10000";

    /// <summary>The range of <see cref="DateTime"/> in Unix milliseconds.</summary>
    const long FirstMs = -62_135_596_800_000,
        LastMs = 253_402_300_799_999;

    /// <summary>The path and query string for a GET request, which InfluxDB 1.x treats as read-only.</summary>
    public static string Path(PerformanceQuery query, InfluxOptions options)
    {
        var parameters = Parameters(query);
        (parameters["since"], parameters["until"]) = (query.FromNanoseconds, query.ToNanoseconds);
        return $"query?{options.GetInfluxQlTarget(query.Tenant)}&epoch=ms&q={Uri.EscapeDataString(Statement(query, "$since", "$until"))}"
            + $"&params={Uri.EscapeDataString(JsonSerializer.Serialize(parameters))}";
    }

    /// <summary>The caller's values, by their parameter names in the statement.</summary>
    public static Dictionary<string, object> Parameters(PerformanceQuery query)
    {
        var parameters = new Dictionary<string, object> { ["project_id"] = LineProtocol.TagAsStored(query.ProjectId) };
        if (query.UserId is { } user)
            parameters["user_id"] = LineProtocol.TagAsStored(user);
        if (query.UserPseudonym is { } pseudonym)
            parameters["pseudonym"] = LineProtocol.TagAsStored(pseudonym);
        if (query.Tool is { } tool)
            parameters["tool"] = LineProtocol.TagAsStored(tool);
        return parameters;
    }

    /// <summary>Before InfluxDB 1.8 a duration can't be a parameter. The step is a number that we compute.</summary>
    public static string Statement(PerformanceQuery query, string since, string until) =>
        string.Create(
            CultureInfo.InvariantCulture,
            $"""
            SELECT {Means} FROM "efficiency_events"
            WHERE "event_type" = 'performance' AND "project_id" = $project_id{(
                query.UserId is null ? ""
                : query.UserPseudonym is null ? " AND \"user_id\" = $user_id"
                : " AND (\"user_id\" = $user_id OR \"user_id\" = $pseudonym)"
            )}{(query.Tool is null ? "" : " AND \"tool\" = $tool")}
                AND time >= {since} AND time < {until}
            GROUP BY time({query.StepSeconds}s) fill(none)
            """
        );

    /// <summary>Whether a mean is infinite or NaN. InfluxDB can then return the other means only as CSV.</summary>
    public static bool IsNonFiniteError(ReadOnlySpan<byte> response) =>
        response.StartsWith("json: "u8) && response.IndexOf(UnsupportedValue) >= 0;

    /// <exception cref="InfluxUnavailableException">The response is an error or is malformed.</exception>
    public static PerformanceSeries Read(ReadOnlyMemory<byte> response, TimeSpan step) =>
        InfluxResponse.Read(response, json =>
        {
            ThrowIfError(json);
            var points = new PerformanceSeriesBuilder(step);
            foreach (var result in json.GetProperty("results").EnumerateArray())
            {
                ThrowIfError(result);
                if (result.TryGetProperty("series", out var series))
                    foreach (var one in series.EnumerateArray())
                        Read(one, points);
            }
            return points.ToSeries();
        });

    static void Read(JsonElement series, PerformanceSeriesBuilder points)
    {
        var fields = series
            .GetProperty("columns")
            .EnumerateArray()
            .Skip(1)
            .Select(c => Enum.GetValues<DataField>().First(f => f >= 0 && c.ValueEquals(f.Name())))
            .ToArray();
        foreach (var row in series.GetProperty("values").EnumerateArray())
        {
            var time = DateTime.UnixEpoch.AddMilliseconds(row[0].GetInt64());
            for (var i = 0; i < fields.Length; i++)
                if (row[i + 1].ValueKind == JsonValueKind.Number)
                    points.Add(fields[i], time, row[i + 1].GetDouble());
        }
        if (series.TryGetProperty("partial", out var partial) && partial.GetBoolean())
            throw new InfluxUnavailableException(
                "InfluxDB truncated the response at its row limit. Raise max-row-limit in its configuration."
            );
    }

    /// <summary>
    /// Reads an InfluxQL response in CSV, where names, times and numbers are never quoted. A failed statement gives an
    /// empty response. InfluxDB.Client parses only Flux's CSV format.
    /// </summary>
    /// <exception cref="InfluxUnavailableException">The response is malformed.</exception>
    public static PerformanceSeries ReadCsv(ReadOnlySpan<byte> response, TimeSpan step)
    {
        var lines = Encoding.UTF8.GetString(response).Split('\n', StringSplitOptions.RemoveEmptyEntries);
        if (
            lines.Length == 0
            || lines[0].Split(',') is not ["name", "tags", "time", .. var names]
            || names.Any(n => FieldOf(n) is null)
        )
            throw InfluxResponse.CreateParseException(response);
        var points = new PerformanceSeriesBuilder(step);
        foreach (var line in lines.Skip(1))
        {
            if (
                line.Split(',') is not [_, _, var time, .. var values]
                || values.Length != names.Length
                || !long.TryParse(time, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var ms)
                || ms is < FirstMs or > LastMs
            )
                throw InfluxResponse.CreateParseException(response);
            for (var i = 0; i < values.Length; i++)
                // "+Inf" and "NaN" become a point without a value.
                if (values[i].Length > 0)
                    points.Add(
                        FieldOf(names[i])!.Value,
                        DateTime.UnixEpoch.AddMilliseconds(ms),
                        double.TryParse(values[i], NumberStyles.Float, CultureInfo.InvariantCulture, out var value)
                            ? value
                            : double.NaN
                    );
        }
        return points.ToSeries();
    }

    static DataField? FieldOf(string name) =>
        PerformanceSeriesBuilder.Fields.Select(f => (DataField?)f).FirstOrDefault(f => name == f!.Value.Name());

    static void ThrowIfError(JsonElement response)
    {
        if (response.TryGetProperty("error", out var error))
            throw new InfluxUnavailableException($"{InfluxConnection.Truncate(error.ToString())}");
    }
}
