# A restore during a blue-green release, without API keys or analyses.
kafka: { bootstrapServers: "kafka:9092" }
settings: { Pipeline__Auth__Mode: None, Pipeline__Auth__AllowAnonymous: true }
ingest:
  release: { strategy: blueGreen, stableTag: "1", promoted: true }
processors: { roles: [events-postgres] }
analysis: { enabled: false }
backup: { existingClaim: pipeline-backups }
restore: { file: pipeline-20260301T020000Z.dump }
