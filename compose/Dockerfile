# One image with both hosts (`pipeline ingest`, `pipeline processors`) and the CLI. Build it from the repository root:
# docker build -t pipeline -f compose/Dockerfile .
# Add `--target slim` for the image without Python. Both work with a read-only root file system and a writable /tmp.
FROM mcr.microsoft.com/dotnet/sdk:11.0 AS build
WORKDIR /source
COPY . .
# The CLI's output contains both hosts. Published files keep the permissions they have in the checkout, and the hosts
# do not run as root. Each program keeps its own folder, because users mount files there. Hard links take no space.
RUN --mount=type=cache,target=/root/.nuget/packages \
    DOTNET_TieredPGO=0 dotnet publish src/Cli -c Release -o /app/Cli --use-current-runtime --no-self-contained \
      -p:UseAppHost=false -p:PublishReadyToRun=true -p:RunAnalyzers=false \
 && chmod -R a+rX /app \
 && for host in Ingest Processors; do cp /app/Cli/pipeline.deps.json "/app/Cli/Pipeline.$host.deps.json" || exit; done \
 && cp -al /app/Cli /app/Ingest \
 && cp -al /app/Cli /app/Processors

FROM mcr.microsoft.com/dotnet/aspnet:11.0 AS runtime
# curl is for the health check, and the PostgreSQL client for `pipeline backup`. pg_dump rejects servers that are newer
# than itself, and Ubuntu 26.04 has version 18. Set POSTGRES_CLIENT to install another one from apt.postgresql.org.
ARG POSTGRES_CLIENT=
RUN export DEBIAN_FRONTEND=noninteractive \
 && apt-get update \
 && if [ -n "$POSTGRES_CLIENT" ]; then \
      apt-get install -y --no-install-recommends gnupg postgresql-common \
      && /usr/share/postgresql-common/pgdg/apt.postgresql.org.sh -y; \
    fi \
 && apt-get install -y --no-install-recommends curl "postgresql-client${POSTGRES_CLIENT:+-$POSTGRES_CLIENT}" \
 && rm -rf /var/lib/apt/lists/*
COPY --chmod=755 compose/pipeline.sh /usr/local/bin/pipeline
EXPOSE 8080 50051
# Checks readiness until it first succeeds, and liveness afterwards. If a host became unhealthy whenever a server is
# down, `docker compose up` would fail exactly when it has to restart that server. The marker is not in /tmp,
# which Compose passes on to the next container.
HEALTHCHECK --interval=5s --timeout=20s --start-period=5m --retries=6 \
  CMD curl -fsS --noproxy 127.0.0.1 -o /dev/null "http://127.0.0.1:8080/health/$(cat /dev/shm/health 2>/dev/null || echo ready)" && { echo live >/dev/shm/health || true; }
ENTRYPOINT ["pipeline"]
CMD ["ingest"]

FROM runtime AS slim
# Requests for Python algorithms then fail at once, instead of being retried until Python appears.
ENV Pipeline__Analysis__Python=off
COPY --from=build /app /app
USER $APP_UID

# The last stage is the default target.
FROM runtime AS full
# The distribution's builds of the packages in python/pyproject.toml.
RUN apt-get update \
 && DEBIAN_FRONTEND=noninteractive apt-get install -y --no-install-recommends \
      python3-numpy python3-scipy python3-sklearn python3-statsmodels \
 && rm -rf /var/lib/apt/lists/*
COPY --from=build /app /app
USER $APP_UID
