# The development environment, also used by .github/workflows/test.yml: Debian 12 with Node.js and the .NET SDK.
# Microsoft's .NET 11 images are based on Ubuntu, but ./dev is tested with Debian 12's servers, linters and Chromium.
FROM node:26-bookworm-slim
RUN apt-get update \
 && apt-get install -y --no-install-recommends ca-certificates curl git libicu72 libssl3 procps tzdata \
 && rm -rf /var/lib/apt/lists/*
COPY --from=mcr.microsoft.com/dotnet/sdk:11.0 /usr/share/dotnet /usr/share/dotnet
# The container runs as root so that ./dev can install servers. The mounted checkout belongs to another user.
RUN ln -s /usr/share/dotnet/dotnet /usr/bin/dotnet && git config --system safe.directory '*'
