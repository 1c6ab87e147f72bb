using System.Globalization;
using System.Net;
using System.Net.Http.Headers;
using System.Text;
using System.Text.Json;
using Pipeline.Sinks.Influx;

namespace Pipeline.Support;

/// <summary>One test's bucket (v2) or database (v1), accessed only through the HTTP API.</summary>
public sealed class InfluxStore : IAsyncDisposable
{
    const string Measurement = "efficiency_events";
    const int TwentyYearsSeconds = 20 * 365 * 24 * 3600;

    readonly HttpClient _http;
    readonly string _org;
    string _bucketId = "";
    bool _mayBeMissing;

    InfluxStore(string bucket, Uri url, string token, string org, bool isV1)
    {
        (Bucket, Url, Token, _org, IsV1) = (bucket, url, token, org, isV1);
        _http = new HttpClient { BaseAddress = url, Timeout = TimeSpan.FromSeconds(60) };
        if (token.Length > 0)
            _http.DefaultRequestHeaders.Authorization = isV1
                ? new("Basic", Convert.ToBase64String(Encoding.UTF8.GetBytes(token)))
                : new AuthenticationHeaderValue("Token", token);
    }

    public string Bucket { get; }
    public Uri Url { get; }
    public string Token { get; }
    public bool IsV1 { get; }

    /// <summary>The settings that point the processors at this bucket.</summary>
    public Dictionary<string, string> Settings =>
        new()
        {
            ["Pipeline__Influx__Url"] = Url.OriginalString,
            ["Pipeline__Influx__Bucket"] = Bucket,
            ["Pipeline__Influx__Api"] = IsV1 ? "v1" : "v2",
            ["Pipeline__Influx__Token"] = Token,
            ["Pipeline__Influx__Org"] = _org.Length > 0 ? _org : "pipeline",
        };

    public static Task<InfluxStore> CreateAsync(string bucket) =>
        CreateAsync(
            bucket,
            TestServers.InfluxUrl,
            TestServers.InfluxToken,
            TestServers.InfluxOrg,
            TestServers.InfluxIsV1
        );

    /// <summary>
    /// Uses 20-year shards. The trace spans 15 years, so creating weekly shards would dominate the time.
    /// </summary>
    public static async Task<InfluxStore> CreateAsync(string bucket, Uri url, string token, string org, bool isV1)
    {
        var store = new InfluxStore(bucket, url, token, org, isV1);
        if (isV1)
        {
            await store.QueryV1Async($"CREATE DATABASE \"{bucket}\" WITH DURATION INF SHARD DURATION 1040w");
            return store;
        }
        using var orgs = JsonDocument.Parse(
            await store.ReadBodyAsync(await store._http.GetAsync($"/api/v2/orgs?org={Uri.EscapeDataString(org)}"))
        );
        var rule = $$"""[{"type":"expire","everySeconds":0,"shardGroupDurationSeconds":{{TwentyYearsSeconds}}}]""";
        var orgId = orgs.RootElement.GetProperty("orgs")[0].GetProperty("id").GetString();
        using var content = new StringContent(
            $$"""{"name":{{JsonSerializer.Serialize(bucket)}},"orgID":"{{orgId}}","retentionRules":{{rule}}}""",
            Encoding.UTF8,
            "application/json"
        );
        using var createdJson = JsonDocument.Parse(
            await store.ReadBodyAsync(await store._http.PostAsync("/api/v2/buckets", content))
        );
        store._bucketId = createdJson.RootElement.GetProperty("id").GetString()!;
        return store;
    }

    /// <summary>Returns a tenant's bucket. The product creates it, and it is deleted together with this one.</summary>
    public InfluxStore ForTenant(string tenant) =>
        new(new InfluxOptions { Bucket = Bucket }.GetBucket(tenant), Url, Token, _org, IsV1) { _mayBeMissing = true };

    /// <summary>Creates a v2 token that can only read and write this bucket.</summary>
    public async Task<string> CreateBucketTokenAsync()
    {
        using var found = JsonDocument.Parse(await ReadBodyAsync(await _http.GetAsync($"/api/v2/buckets/{_bucketId}")));
        var org = found.RootElement.GetProperty("orgID").GetString();
        var resource = new
        {
            type = "buckets",
            id = _bucketId,
            orgID = org,
        };
        using var content = new StringContent(
            JsonSerializer.Serialize(
                new
                {
                    orgID = org,
                    permissions = new[] { new { action = "read", resource }, new { action = "write", resource } },
                }
            ),
            Encoding.UTF8,
            "application/json"
        );
        using var createdJson = JsonDocument.Parse(
            await ReadBodyAsync(await _http.PostAsync("/api/v2/authorizations", content))
        );
        return createdJson.RootElement.GetProperty("token").GetString()!;
    }

    /// <summary>Writes a line of line protocol, as another application would.</summary>
    public async Task WriteAsync(string line)
    {
        using var content = new StringContent(line, Encoding.UTF8, "text/plain");
        await ReadBodyAsync(
            await _http.PostAsync(
                IsV1 ? $"/write?db={Bucket}" : $"/api/v2/write?org={Uri.EscapeDataString(_org)}&bucket={Bucket}",
                content
            )
        );
    }

    /// <summary>Counts the points. Every point has the field <c>count</c>.</summary>
    public async Task<long> PointsAsync() => (await CountsAsync("user_id")).Values.Sum();

    /// <summary>Counts the points for each value of a tag.</summary>
    public async Task<Dictionary<string, long>> CountsAsync(string tag)
    {
        var counts = new Dictionary<string, long>();
        if (IsV1)
        {
            using var json = JsonDocument.Parse(
                await QueryV1Async($"SELECT count(\"count\") FROM \"{Measurement}\" GROUP BY \"{tag}\"")
            );
            if (json.RootElement.GetProperty("results")[0].TryGetProperty("series", out var series))
                foreach (var one in series.EnumerateArray())
                    counts.Add(
                        one.GetProperty("tags").GetProperty(tag).GetString()!,
                        one.GetProperty("values")[0][1].GetInt64()
                    );
            return counts;
        }
        var rows = await FluxAsync(
            $"""
            from(bucket: "{Bucket}") |> range(start: 1970-01-01T00:00:00Z, stop: 2100-01-01T00:00:00Z)
              |> filter(fn: (r) => r._measurement == "{Measurement}" and r._field == "count")
              |> count() |> group(columns: ["{tag}"]) |> sum() |> group() |> keep(columns: ["_value", "{tag}"])
            """
        );
        foreach (var row in rows)
            counts.Add(row.GetValueOrDefault(tag, ""), long.Parse(row["_value"], CultureInfo.InvariantCulture));
        return counts;
    }

    /// <summary>Returns the id, nanosecond timestamp and tags of each event's point.</summary>
    public async Task<List<string>> EventsAsync()
    {
        if (IsV1)
        {
            using var json = JsonDocument.Parse(
                await QueryV1Async($"SELECT \"event_id\" FROM \"{Measurement}\" GROUP BY *")
            );
            return json.RootElement.GetProperty("results")[0].TryGetProperty("series", out var series)
                ?
                [
                    .. from one in series.EnumerateArray()
                    let tags = one.GetProperty("tags")
                    from value in one.GetProperty("values").EnumerateArray()
                    select Format(value[1].GetString()!, value[0].GetString()!, tag =>
                        tags.TryGetProperty(tag, out var text) ? text.GetString()! : ""
                    ),
                ]
                : [];
        }
        var rows = await FluxAsync(
            $"""
            from(bucket: "{Bucket}") |> range(start: 1970-01-01T00:00:00Z, stop: 2100-01-01T00:00:00Z)
              |> filter(fn: (r) => r._measurement == "{Measurement}" and r._field == "event_id") |> group()
            """
        );
        return [.. rows.Select(r => Format(r["_value"], r["_time"], tag => r.GetValueOrDefault(tag, "")))];

        static string Format(string id, string time, Func<string, string> tag) =>
            $"{id} {time} {tag("event_type")} {tag("project_id")} {tag("user_id")} {tag("tool")}";
    }

    /// <summary>Returns one field of a scheduled analysis's results.</summary>
    public async Task<List<(string User, string Project, DateTime Time, double Value)>> AnalysesAsync(
        string schedule,
        string part,
        string field
    )
    {
        if (IsV1)
        {
            using var json = JsonDocument.Parse(
                await QueryV1Async(
                    $"SELECT \"{field}\" FROM \"scheduled_analyses\" WHERE \"schedule\" = '{schedule}' AND \"part\" = '{part}' GROUP BY \"user_id\", \"project_id\""
                )
            );
            return json.RootElement.GetProperty("results")[0].TryGetProperty("series", out var series)
                ?
                [
                    .. from one in series.EnumerateArray()
                    let tags = one.GetProperty("tags")
                    from value in one.GetProperty("values").EnumerateArray()
                    select (
                        tags.GetProperty("user_id").GetString()!,
                        tags.GetProperty("project_id").GetString()!,
                        value[0].GetDateTime(),
                        value[1].GetDouble()
                    ),
                ]
                : [];
        }
        var rows = await FluxAsync(
            $"""
            from(bucket: "{Bucket}") |> range(start: 1970-01-01T00:00:00Z, stop: 2100-01-01T00:00:00Z)
              |> filter(fn: (r) => r._measurement == "scheduled_analyses" and r.schedule == "{schedule}" and r.part == "{part}" and r._field == "{field}")
            """
        );
        return
        [
            .. rows.Select(r =>
                (
                    r.GetValueOrDefault("user_id", ""),
                    r.GetValueOrDefault("project_id", ""),
                    DateTime.Parse(r["_time"], CultureInfo.InvariantCulture, DateTimeStyles.AdjustToUniversal),
                    double.Parse(r["_value"], CultureInfo.InvariantCulture)
                )
            ),
        ];
    }

    /// <summary>Counts the values of each field, whoever wrote them.</summary>
    public async Task<Dictionary<string, long>> FieldCountsAsync()
    {
        using var json = JsonDocument.Parse(await QueryV1Async($"SELECT count(*) FROM \"{Measurement}\""));
        return json.RootElement.GetProperty("results")[0].TryGetProperty("series", out var series)
            ? series[0]
                .GetProperty("columns")
                .EnumerateArray()
                .Zip(series[0].GetProperty("values")[0].EnumerateArray())
                .Skip(1)
                .Where(column => column.Second.ValueKind == JsonValueKind.Number)
                .ToDictionary(
                    column => column.First.GetString()!["count_".Length..],
                    column => column.Second.GetInt64()
                )
            : [];
    }

    public async Task<string> QueryV1Async(string query)
    {
        using var content = new FormUrlEncodedContent([new("q", query), new("db", Bucket)]);
        return await ReadBodyAsync(await _http.PostAsync("/query", content));
    }

    async Task<List<Dictionary<string, string>>> FluxAsync(string flux)
    {
        using var content = new StringContent(flux, Encoding.UTF8, "application/vnd.flux");
        using var httpResponse = await _http.PostAsync($"/api/v2/query?org={Uri.EscapeDataString(_org)}", content);
        if (_mayBeMissing && httpResponse.StatusCode == HttpStatusCode.NotFound)
            return [];
        var text = await ReadBodyAsync(httpResponse);
        var lines = Csv.Read(text).Where(l => l.Count > 1).ToList();
        return
        [
            .. lines
                .Skip(1)
                .Where(l => !l.SequenceEqual(lines[0]))
                .Select(l => lines[0].Zip(l).Where(p => p.First.Length > 0).ToDictionary(p => p.First, p => p.Second)),
        ];
    }

    async Task<string> ReadBodyAsync(HttpResponseMessage response)
    {
        using (response)
        {
            var text = await response.Content.ReadAsStringAsync();
            return response.IsSuccessStatusCode
                ? text
                : throw new InvalidOperationException($"InfluxDB returned {(int)response.StatusCode}: {text}");
        }
    }

    /// <summary>Deletes the bucket with its points, and creates an empty one with the same name.</summary>
    public async Task RecreateAsync(Func<Task> meanwhile)
    {
        await (
            IsV1
                ? QueryV1Async($"DROP DATABASE \"{Bucket}\"")
                : ReadBodyAsync(await _http.DeleteAsync($"/api/v2/buckets/{_bucketId}"))
        );
        await meanwhile();
        var created = await CreateAsync(Bucket, Url, Token, _org, IsV1);
        using (created._http)
            _bucketId = created._bucketId;
    }

    public async ValueTask DisposeAsync()
    {
        using (_http)
        {
            if (!IsV1)
                await ReadBodyAsync(await _http.DeleteAsync($"/api/v2/buckets/{_bucketId}"));
            foreach (var (name, id) in await BucketsAsync())
                if (name == Bucket || name.StartsWith(Bucket + "_", StringComparison.Ordinal))
                    await (
                        IsV1
                            ? QueryV1Async($"DROP DATABASE \"{name}\"")
                            : ReadBodyAsync(await _http.DeleteAsync($"/api/v2/buckets/{id}"))
                    );
        }
    }

    /// <summary>Lists the server's buckets or databases. For v2, it returns at most 100.</summary>
    public async Task<List<(string Name, string Id)>> BucketsAsync()
    {
        using var json = JsonDocument.Parse(
            await (
                IsV1
                    ? QueryV1Async("SHOW DATABASES")
                    : ReadBodyAsync(
                        await _http.GetAsync(
                            $"/api/v2/buckets?org={Uri.EscapeDataString(_org)}&limit=100&descending=true"
                        )
                    )
            )
        );
        return IsV1
            ?
            [
                .. json
                    .RootElement.GetProperty("results")[0]
                    .GetProperty("series")[0]
                    .GetProperty("values")
                    .EnumerateArray()
                    .Select(v => (v[0].GetString()!, "")),
            ]
            :
            [
                .. json
                    .RootElement.GetProperty("buckets")
                    .EnumerateArray()
                    .Select(b => (b.GetProperty("name").GetString()!, b.GetProperty("id").GetString()!)),
            ];
    }
}
