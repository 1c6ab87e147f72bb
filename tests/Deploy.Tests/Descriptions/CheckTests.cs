namespace Pipeline.Deploy.Tests.Descriptions;

/// <summary>Each test breaks a deployment, and then applies the fixes that the messages name.</summary>
public sealed class CheckTests : IDisposable
{
    readonly Workspace _work = new();

    [Theory]
    [InlineData("one-machine", "2 processes with postgres, kafka; 5632Mi of memory; up to 85")]
    [InlineData("team", "5 processes with postgres, kafka, rabbitmq, influx; 15872Mi of memory; up to 185")]
    [InlineData("cluster", "11 processes with postgres, kafka, rabbitmq, influx; 20Gi of memory; up to 387")]
    public async Task The_examples_are_valid(string example, string summary) =>
        Assert.Equal(
            $"pipeline.yaml is valid: {summary} PostgreSQL connections.\n",
            (await _work.DeployAsync(Workspace.Example(example), "check")).Succeeded()
        );

    [Fact]
    public Task Roles_that_no_service_runs_are_found() =>
        AssertFixesAsync(
            """
            services:
              processors:
                roles: [schedules]
            servers: { postgres: , kafka: , rabbitmq: , influx: }
            """,
            ["1 missing_role", .. Enumerable.Repeat("3 missing_role", 5)],
            ("host: ingest", "services:", "services:\n  api: { host: ingest }"),
            ("role events-postgres", "[", "[events-postgres, "),
            ("role events-influx", "[", "[events-influx, "),
            ("role failures", "[", "[failures, "),
            ("role analysis", "[", "[analysis, "),
            ("role results-postgres", "[", "[results-postgres, ")
        );

    [Fact]
    public Task Missing_dependencies_are_found() =>
        AssertFixesAsync(
            """
            services:
              ingest:
                depends_on: [kafka]
              processors:
                depends_on: [postgres, kafka, rabbitmq, influx]
              points:
                roles: [events-influx]
                settings: { Pipeline:Influx:Org: acme }
            servers:
              postgres: { connections: 200 }
            """,
            [.. ((int[])[3, 5, 5, 7, 8, 9]).Select(line => $"{line} missing_dependency")],
            ("ingest uses postgres", "[kafka]", "[kafka, postgres]"),
            ("Add \"kafka:\"", "servers:", "servers:\n  kafka:"),
            ("Add \"rabbitmq:\"", "servers:", "servers:\n  rabbitmq:"),
            ("Add \"influx:\"", "servers:", "servers:\n  influx:")
        );

    [Fact]
    public Task Ports_collide_with_other_replicas_and_with_servers() =>
        AssertFixesAsync(
            """
            services:
              ingest: { port: 8080, replicas: 2 }
              processors: { port: 8081 }
              a: { roles: [engine], port: 5432 }
              b: { roles: [engine], port: 65535, replicas: 2 }
            servers: { postgres: { connections: 300 }, kafka: }
            """,
            ["3 port", "4 port", "5 port"],
            ("8081 is used by ingest (line 2). Set port: 8082.", "8081", "8082"),
            ("5432 is used by the server postgres. Set port: 8083.", "5432", "8083"),
            ("Set port: 8084.", "65535", "8084")
        );

    [Fact]
    public Task Replicas_of_all_services_with_a_role_share_its_partitions() =>
        AssertFixesAsync(
            """
            services:
              ingest:
              processors: { replicas: 2 }
              more: { roles: [events-postgres], replicas: 3 }
            servers: { postgres: { connections: 300 }, kafka: { partitions: 4 } }
            """,
            ["4 partitions"],
            ("partitions to 5.", "partitions: 4", "partitions: 5")
        );

    [Fact]
    public Task Connections_memory_and_cores_must_fit_their_limits() =>
        AssertFixesAsync(
            """
            cluster:
              cpu: 4
              memory: 4Gi
            services:
              ingest: { replicas: 3, resources: { cpu: 500m, memory: 0.5Gi } }
              processors: { replicas: 2, resources: { cpu: 1.5, memory: 2G } }
            servers:
              postgres: { pool: 10, connections: 108 }
              kafka: { partitions: 6, resources: { memory: 1Gi } }
            """,
            ["2 cpu", "3 memory", "8 connections"],
            ("cpu: 4.5.", "cpu: 4", "cpu: 4.5"),
            ("memory: 6656Mi.", "4Gi", "6656Mi"),
            // 3 x 2 pools of 10, 2 x (10 + 10), 6 partitions and 3 for superusers.
            ("connections: 109.", "108", "109")
        );

    [Fact]
    public Task Python_workers_must_fit_the_memory_limit() =>
        AssertFixesAsync(
            """
            services:
              ingest: { resources: { memory: 100Mi } }
              processors: { resources: { memory: 1Gi } }
              a: { roles: engine, resources: { memory: 3Gi }, settings: { Pipeline:Analysis:PythonWorkersMax: 4 } }
              b: { roles: engine, resources: { memory: 1919Mi } }
            servers: { postgres: { connections: 200 }, kafka: }
            """,
            ["2 memory", "3 memory", "4 memory", "5 memory"],
            ("Set memory: 256Mi.", "100Mi", "256Mi"),
            ("Pipeline:Analysis:Python: off", "1Gi }", "1Gi }, settings: { Pipeline:Analysis:Python: off }"),
            ("PythonWorkersMax: 2.", "Max: 4", "Max: 2"),
            ("Set memory: 1920Mi", "1919Mi", "1920Mi")
        );

    [Fact]
    public Task Misspelled_names_and_wrong_values_cause_no_follow_up_errors() =>
        AssertFixesAsync(
            """
            services:
              ingest:
                replica: 1
                port: 80.5
                port: 8080
              processors:
                roles:
                  - events-postgress
                resources: { memory: 512, cpu: [1] }
            servers:
              postgresql:
              kafka: { address: kafka.example }
            """,
            [
                "3 unknown_field",
                "4 invalid_value",
                "5 duplicate",
                "8 unknown_role",
                "9 invalid_value",
                "9 invalid_value",
                "11 unknown_server",
                "12 invalid_value",
            ],
            ("Did you mean replicas?", "replica:", "replicas:"),
            ("already given on line 4", "port: 80.5", ""),
            ("Did you mean events-postgres?", "postgress", "postgres"),
            ("512Mi", "512", "512Mi"),
            ("cpu is a list", "[1]", "1"),
            ("Did you mean postgres?", "postgresql", "postgres"),
            ("host:port", "example", "example:9092")
        );

    [Fact]
    public Task Settings_are_validated_by_the_hosts() =>
        AssertFixesAsync(
            """
            settings:
              Pipeline:Retention:Rowz: 400d
              Pipeline__Kafka__SessionTimeout: 1s
              Auth:Mode: None
              Pipeline:Kafka:Partitions: 3
              Pipeline:Retention:Ledger: 48:00:00
            services:
              ingest:
                settings:
                  Pipeline:
                    Privacy:
                      RemovePatterns:
                        - b
                        - (b
                  Pipeline:Processors:BatchLinger: 1s
                  Pipeline:Kafka:Linger: 1ms
                  pipeline__kafka__linger: 2ms
              processors:
            servers: { postgres: , kafka: }
            """,
            [
                "2 unknown_setting",
                "3 invalid_setting",
                "4 unknown_setting",
                "5 invalid_setting",
                "6 invalid_setting",
                "14 invalid_setting",
                "15 invalid_setting",
                "17 duplicate",
            ],
            ("Did you mean Pipeline:Retention:Rows?", "Rowz", "Rows"),
            ("out of range", "Timeout: 1s", "Timeout: 6s"),
            ("Did you mean Pipeline:Auth:Mode?", "Auth:", "Pipeline:Auth:"),
            ("use partitions", "Pipeline:Kafka:Partitions: 3", ""),
            ("48h", "48:00:00", "48h"),
            ("regular expression", "(b", "(b)"),
            ("no effect on ingest", "Pipeline:Processors:BatchLinger: 1s", ""),
            ("already set on line 16", "pipeline__kafka__linger: 2ms", "")
        );

    [Fact]
    public async Task Secrets_are_rejected_and_never_printed()
    {
        var (problems, messages) = await _work.CheckAsync(
            """
            settings:
              Pipeline:Postgres:ConnectionString: Host=db.example;Password=hunter2
              Pipeline:Kafka:Client:sasl.password: hunter2
              Pipeline:Audit:Key: hunter2
              OTEL_EXPORTER_OTLP_ENDPOINT: https://me:hunter2@traces.example
            services: { ingest: , processors: }
            servers:
              postgres: { password: hunter2 }
              influx: { address: "https://me:hunter2@influx.example" }
              kafka: { secret: "hunter2!" }
              rabbitmq: amqp://me:hunter2@rabbit.example
            """
        );
        Assert.Equal(
            [.. ((int[])[2, 3, 4, 5, 8, 9, 10]).Select(line => $"{line} secret"), "11 invalid_value"],
            problems
        );
        Assert.DoesNotContain("hunter2", messages);
    }

    [Theory]
    // Only the events, and roles whose optional servers are absent.
    [InlineData("services: { ingest: , processors: { roles: [events-postgres, events-influx, failures] } }")]
    [InlineData("cluster:\nservices: { ingest: { port: 8080 }, processors: { port: 8080 } }")]
    // A machine's cores are shared.
    [InlineData(
        "machine: { cpu: 2 }\nx-size: &size { resources: { cpu: 2 } }\nservices: { ingest: *size, processors: { <<: *size } }"
    )]
    // Two topics have twice the partitions.
    [InlineData(
        "services: { ingest: , processors: { roles: events-postgres, replicas: 2, settings: { Pipeline:Kafka:EventTopics: [{ Name: a }, { Name: b }] } } }"
    )]
    // These files and secrets exist only on the server.
    [InlineData(
        """
            services: { all: }
            settings:
              Pipeline:Audit:KeyFile: /missing/audit
              Pipeline:Privacy: { PseudonymKey_FILE: /missing/key, DeadLetterKeys: [{ Id: one }] }
              Pipeline:Analysis: { SchedulesFile: /missing/schedules.yaml, PythonAlgorithms: /missing }
              Pipeline:Kafka:Client: { security.protocol: sasl_ssl, ssl.ca.location: /missing/ca.pem }
              Pipeline:Connectors:Sources: [{ Kind: cvat, Url: "https://cvat.example" }]
              Logging:LogLevel:Default: Warning
              TZ: Europe/Berlin
            """
    )]
    public async Task A_deployment_that_works_has_no_problems(string yaml) =>
        Assert.Equal(
            "",
            (
                await _work.CheckAsync(yaml + "\nservers: { postgres: { connections: 200 }, kafka: { partitions: 1 } }")
            ).Messages
        );

    async Task AssertFixesAsync(string yaml, string[] expected, params (string Message, string Old, string New)[] fixes)
    {
        var (problems, messages) = await _work.CheckAsync(yaml);
        Assert.Equal(expected, problems);
        foreach (var fix in fixes)
        {
            Assert.Contains(fix.Message, messages);
            yaml = yaml.Replace(fix.Old, fix.New);
        }
        Assert.Equal("", (await _work.CheckAsync(yaml)).Messages);
    }

    public void Dispose() => _work.Dispose();
}
