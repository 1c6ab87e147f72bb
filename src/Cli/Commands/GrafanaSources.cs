using System.Text.Encodings.Web;
using Pipeline.Sinks.Influx;

namespace Pipeline.Cli.Commands;

/// <summary>
/// Generates the Grafana provisioning file for a tenant's data sources. The file refers to secrets through environment
/// variables, so every run produces the same content.
/// </summary>
sealed class GrafanaSources(string tenant)
{
    static readonly JsonSerializerOptions RelaxedJson = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    /// <summary>The variable names' suffix. It keeps its case, because tenant names are case-sensitive.</summary>
    readonly string _suffix = TenantName.Encode(tenant).Replace("-", "__", StringComparison.Ordinal);

    public string Role { get; } = $"grafana_{TenantName.Encode(tenant)}";

    public string PasswordVariable => $"PIPELINE_GRAFANA_PASSWORD_{_suffix}";

    public string TokenVariable => $"PIPELINE_INFLUX_TOKEN_{_suffix}";

    /// <param name="influx">Null if InfluxDB is not configured.</param>
    public string ToYaml(InfluxOptions? influx) =>
        $"""
            apiVersion: 1

            datasources:
              - name: {Quote($"Pipeline PostgreSQL, {tenant}")}
                type: grafana-postgresql-datasource
                url: $PIPELINE_POSTGRES_ADDRESS
                user: {Quote(Role)}
                jsonData:
                  database: $PIPELINE_POSTGRES_DATABASE
                  sslmode: $PIPELINE_POSTGRES_SSLMODE
                  postgresVersion: 1500
                  maxOpenConns: 10
                secureJsonData:
                  password: ${PasswordVariable}
            """ + (influx is null ? "" : ToInfluxYaml(influx));

    string ToInfluxYaml(InfluxOptions influx) =>
        $"""


              - name: {Quote($"Pipeline InfluxDB, {tenant}")}
                type: influxdb
                url: $PIPELINE_INFLUX_URL
                jsonData:
                  version: InfluxQL
                  dbName: {Quote(influx.GetBucket(tenant))}
                  httpMode: GET
            """
        + (
            influx.Api == InfluxApi.V1
                ? ""
                : $"""

                          httpHeaderName1: Authorization
                        secureJsonData:
                          httpHeaderValue1: Token ${TokenVariable}
                    """
        );

    /// <summary>Quotes a string and doubles each <c>$</c>, so that Grafana doesn't expand it as a variable.</summary>
    static string Quote(string text) =>
        JsonSerializer.Serialize(text, RelaxedJson).Replace("$", "$$", StringComparison.Ordinal);
}
