using System.Runtime.Serialization;
using InfluxDB.Client;
using InfluxDB.Client.Api.Domain;
using InfluxDB.Client.Api.Service;
using FluxFile = InfluxDB.Client.Api.Domain.File;

namespace Pipeline.Sinks.Influx;

/// <summary>
/// Every call of the v2 API except the bulk write and the ping. This is the only class that uses InfluxDB.Client. A
/// call throws <see cref="InfluxUnavailableException"/> for every failure, including an invalid response.
/// </summary>
sealed class InfluxV2Api : IDisposable
{
    readonly string _org;
    readonly HttpClient _http;
    readonly InfluxDBClient _client;

    public InfluxV2Api(InfluxOptions options, InfluxConnection connection)
    {
        _org = options.Org;
        // InfluxConnection enforces the timeout, so the two clients below must not time out first.
        _http = new HttpClient(new ConnectionHandler(connection)) { Timeout = Timeout.InfiniteTimeSpan };
        // Combining the URL with "." drops everything after its last slash, as HttpClient does with a base address.
        _client = new InfluxDBClient(
            new InfluxDBClientOptions(new Uri(options.Url!, ".").AbsoluteUri)
            {
                HttpClient = _http,
                Timeout = TimeSpan.FromDays(1),
            }
        );
    }

    /// <returns>Null if the token isn't allowed to read the bucket.</returns>
    public Task<BucketPolicy?> FindBucketAsync(string name, CancellationToken cancellationToken) =>
        CallAsync<BucketPolicy?>(
            async token =>
            {
                var found = await CreateService<BucketsService>()
                    .GetBucketsAsync(org: _org, name: name, cancellationToken: token);
                if (found._Buckets.FirstOrDefault() is not { } bucket)
                    return null;
                var rule = bucket.RetentionRules?.FirstOrDefault();
                return new BucketPolicy(
                    bucket.Id ?? throw new InvalidDataException("The bucket has no id."),
                    TimeSpan.FromSeconds(rule?.EverySeconds ?? 0),
                    TimeSpan.FromSeconds(rule?.ShardGroupDurationSeconds ?? 0)
                )
                {
                    OrgId = bucket.OrgID,
                };
            },
            cancellationToken
        );

    public Task CreateBucketAsync(string name, BucketPolicy template, CancellationToken cancellationToken)
    {
        var rule = new BucketRetentionRules(
            BucketRetentionRules.TypeEnum.Expire,
            ToSeconds(template.Duration),
            ToSeconds(template.ShardDuration)
        );
        return CallAsync(
            token =>
                _client
                    .GetBucketsApi()
                    .CreateBucketAsync(new PostBucketRequest(template.OrgId, name, retentionRules: [rule]), token),
            cancellationToken
        );
    }

    /// <param name="shardDuration">Null keeps the bucket's shard group duration.</param>
    public Task SetRetentionAsync(
        string bucketId,
        TimeSpan duration,
        TimeSpan? shardDuration,
        CancellationToken cancellationToken
    )
    {
        var rule = new PatchRetentionRule(
            PatchRetentionRule.TypeEnum.Expire,
            ToSeconds(duration),
            ToSeconds(shardDuration)
        );
        return CallAsync(
            token =>
                CreateService<BucketsService>().PatchBucketsIDAsync(bucketId, new(retentionRules: [rule]), null, token),
            cancellationToken
        );
    }

    /// <returns>A token that can read this bucket and nothing else.</returns>
    public Task<string> CreateReadTokenAsync(
        BucketPolicy bucket,
        string description,
        CancellationToken cancellationToken
    )
    {
        var resource = new PermissionResource(PermissionResource.TypeBuckets, bucket.Id, orgID: bucket.OrgId);
        var request = new AuthorizationPostRequest(
            bucket.OrgId,
            permissions: [new Permission(Permission.ActionEnum.Read, resource)],
            description: description
        );
        return CallAsync(
            async token =>
                (await _client.GetAuthorizationsApi().CreateAuthorizationAsync(request, token)).Token
                ?? throw new InvalidDataException("The authorization has no token."),
            cancellationToken
        );
    }

    /// <summary>Deletes the points from first to last, in Unix nanoseconds, that match the predicate.</summary>
    public Task DeleteAsync(
        string bucket,
        string predicate,
        long first,
        long last,
        CancellationToken cancellationToken
    ) =>
        CallAsync(
            token =>
                CreateService<DeleteService>()
                    .PostDeleteAsyncWithHttpInfo(
                        new ExactDeleteRequest(first, last, predicate),
                        org: _org,
                        bucket: bucket,
                        cancellationToken: token
                    ),
            cancellationToken
        );

    /// <summary>Runs a Flux script that returns one count, or no row for 0.</summary>
    /// <param name="parameters">
    /// Strings and times. They are sent as literals in a syntax tree (<c>extern</c>), so they are never parsed as Flux.
    /// </param>
    public async Task<long> CountAsync(
        string script,
        Dictionary<string, object> parameters,
        CancellationToken cancellationToken
    ) => (await QueryAsync<long>(script, parameters, cancellationToken)).Sum();

    /// <summary>Runs a Flux script with these options, and returns the column <c>_value</c>.</summary>
    public Task<List<T>> QueryAsync<T>(
        string script,
        Dictionary<string, object> parameters,
        CancellationToken cancellationToken
    )
    {
        var options = parameters.Select(
            Statement (p) =>
                new OptionStatement(
                    nameof(OptionStatement),
                    new VariableAssignment(
                        nameof(VariableAssignment),
                        new Identifier(nameof(Identifier), p.Key),
                        p.Value is DateTime time
                            ? new DateTimeLiteral(nameof(DateTimeLiteral), time)
                            : new StringLiteral(nameof(StringLiteral), (string)p.Value)
                    )
                )
        );
        // The client's parser needs all three annotations.
        var dialect = new Dialect(annotations: [.. Enum.GetValues<Dialect.AnnotationsEnum>()]);
        var query = new Query(new FluxFile("File", imports: [], body: [.. options]), script, dialect: dialect);
        return CallAsync(
            async token =>
            {
                var tables = await _client.GetQueryApi().QueryAsync(query, _org, token);
                // After a cancellation, the client returns the rows it has parsed so far.
                token.ThrowIfCancellationRequested();
                return tables.SelectMany(table => table.Records).Select(record => (T)record.GetValue()).ToList();
            },
            cancellationToken
        );
    }

    public void Dispose()
    {
        _client.Dispose();
        _http.Dispose();
    }

    static long? ToSeconds(TimeSpan? duration) => (long?)duration?.TotalSeconds;

    T CreateService<T>()
        where T : InfluxDB.Client.Api.Client.IApiAccessor => _client.CreateService<T>(typeof(T));

    /// <summary>
    /// Converts failures to <see cref="InfluxUnavailableException"/>. The client wraps connection errors, and its
    /// parsers throw many exception types.
    /// </summary>
    static async Task<T> CallAsync<T>(Func<CancellationToken, Task<T>> call, CancellationToken cancellationToken)
    {
        try
        {
            return await call(cancellationToken);
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            cancellationToken.ThrowIfCancellationRequested();
            for (var cause = e; cause is not null; cause = cause.InnerException)
                if (cause is InfluxUnavailableException unavailable)
                    throw unavailable;
            throw new InfluxUnavailableException(
                $"InfluxDB's response cannot be read: {InfluxConnection.Truncate(e.Message)}",
                e
            );
        }
    }

    /// <summary>
    /// Sends InfluxDB.Client's requests through <see cref="InfluxConnection"/>, which adds the token, CA, timeout and
    /// error handling. The library never sees the token, so it can't leak it to a log or a redirect's target.
    /// </summary>
    sealed class ConnectionHandler(InfluxConnection connection) : HttpMessageHandler
    {
        protected override Task<HttpResponseMessage> SendAsync(
            HttpRequestMessage request,
            CancellationToken cancellationToken
        )
        {
            // A request message can pass through only one HttpClient.
            var copy = new HttpRequestMessage(request.Method, request.RequestUri) { Content = request.Content };
            foreach (var (name, values) in request.Headers)
                copy.Headers.TryAddWithoutValidation(name, values);
            return connection.SendAsync(copy, cancellationToken);
        }
    }

    /// <summary>Sends the times as strings, because <see cref="DateTime"/> has a resolution of 100 ns.</summary>
    [DataContract]
    sealed class ExactDeleteRequest(long first, long last, string predicate)
        : DeletePredicateRequest(DateTime.UnixEpoch, DateTime.UnixEpoch, predicate)
    {
        [DataMember(Name = "start")]
        public new string Start { get; } = Format(first);

        [DataMember(Name = "stop")]
        public new string Stop { get; } = Format(last);

        static string Format(long time)
        {
            var rest = ((time % 100) + 100) % 100;
            return string.Create(
                CultureInfo.InvariantCulture,
                $"{DateTime.UnixEpoch.AddTicks((time - rest) / 100):yyyy-MM-dd'T'HH:mm:ss.fffffff}{rest:00}Z"
            );
        }
    }
}
