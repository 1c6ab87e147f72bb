namespace Pipeline.Sinks.Influx;

/// <summary>A point that Pipeline wrote.</summary>
/// <param name="Time">In Unix nanoseconds.</param>
/// <param name="Tool">Empty if the point has no such tag.</param>
readonly record struct OwnPoint(long Time, string UserId, string ProjectId, string Tool);

/// <summary>Selects a tenant's event points with these tag values, from First to Last in Unix nanoseconds.</summary>
sealed record PointSelection(string Tenant, (string Name, string Value)[] Tags, long First, long Last);

/// <summary>
/// Tells Pipeline's points from those that other programs wrote to the same measurement. It uses InfluxQL with both
/// APIs, and throws <see cref="InfluxUnavailableException"/> for every failure.
/// </summary>
sealed class EventPointReader(InfluxOptions options) : IDisposable
{
    public const int FieldsMax = 10_000;

    /// <summary>InfluxDB opens a cursor for each selected field of each series at once.</summary>
    const int FieldsPerQuery = 100;

    const string Measurement = $"\"{InfluxErasure.EventsMeasurement}\"";

    /// <summary>Every release has written both fields. InfluxQL has no IS NULL, so compare this with false.</summary>
    const string IsOwn = """("event_id"::string =~ /./ AND "count"::integer = 1)""";

    readonly InfluxConnection _connection = new(options, InfluxErasure.ScanTimeout);

    /// <returns>The first 10,000 points, ordered by time.</returns>
    public Task<List<OwnPoint>> ReadOwnAsync(PointSelection points, CancellationToken cancellationToken) =>
        QueryAsync(
            points.Tenant,
            $"""SELECT "user_id"::tag, "project_id"::tag, "tool"::tag, "count"::integer FROM {Measurement} WHERE {IsOwn} AND {InfluxErasure.ToCondition(points)} LIMIT 10000""",
            row => new OwnPoint(row[0].GetInt64(), $"{row[1]}", $"{row[2]}", $"{row[3]}"),
            cancellationToken,
            points
        );

    /// <returns>The time of the first point that another program wrote, or null if there is none.</returns>
    public async Task<long?> FindForeignAsync(PointSelection points, CancellationToken cancellationToken)
    {
        // In the v1 API, a delete applies to all retention policies of the database.
        List<string> sources =
            options.Api == InfluxApi.V1
                ? await QueryAsync(
                    points.Tenant,
                    $"SHOW RETENTION POLICIES ON {InfluxBuckets.Quote(options.GetBucket(points.Tenant))}",
                    row => $"{InfluxBuckets.Quote($"{row[0]}")}.{Measurement}",
                    cancellationToken
                )
                : [Measurement];
        var from = string.Join(',', sources);
        // SELECT * would miss the points of a field that has another type in another shard.
        var fields = await ReadFieldsAsync(points.Tenant, from, cancellationToken);
        if (fields.Count is 0 or > FieldsMax)
            throw new InfluxUnavailableException($"the measurement must have 1 to {FieldsMax} readable fields")
            {
                Status = System.Net.HttpStatusCode.UnprocessableEntity,
            };
        List<long?> times = [];
        foreach (var chunk in fields.Select(f => $"{InfluxBuckets.Quote(f.Name)}::{f.Type}").Chunk(FieldsPerQuery))
            times.AddRange(
                await QueryAsync<long?>(
                    points.Tenant,
                    $"SELECT {string.Join(',', chunk)} FROM {from} WHERE {IsOwn} = false AND {InfluxErasure.ToCondition(points)} LIMIT 1",
                    row => row[0].GetInt64(),
                    cancellationToken,
                    points
                )
            );
        return times.Min();
    }

    /// <returns>At most one more than <see cref="FieldsMax"/>.</returns>
    public Task<List<(string Name, string Type)>> ReadFieldsAsync(string tenant, CancellationToken cancellationToken) =>
        ReadFieldsAsync(tenant, Measurement, cancellationToken);

    Task<List<(string Name, string Type)>> ReadFieldsAsync(
        string tenant,
        string from,
        CancellationToken cancellationToken
    ) =>
        QueryAsync(
            tenant,
            $"SHOW FIELD KEYS FROM {from} LIMIT {FieldsMax + 1}",
            row => ($"{row[0]}", $"{row[1]}"),
            cancellationToken
        );

    async Task<List<T>> QueryAsync<T>(
        string tenant,
        string statement,
        Func<JsonElement, T> readRow,
        CancellationToken cancellationToken,
        PointSelection? points = null
    )
    {
        var request = InfluxErasure.CreateQueryRequest(
            $"{options.GetInfluxQlTarget(tenant)}&epoch=ns",
            statement,
            points
        );
        var response = await _connection.ReadAsync(request, cancellationToken);
        InfluxErasure.ThrowIfError(response);
        return InfluxResponse.Read(response, json =>
            json.GetProperty("results")[0].TryGetProperty("series", out var series)
                ? series
                    .EnumerateArray()
                    .SelectMany(s => s.GetProperty("values").EnumerateArray())
                    .Select(readRow)
                    .ToList()
                : []
        );
    }

    public void Dispose() => _connection.Dispose();
}
