#!/usr/bin/env bash
# Run it in a copy of an earlier release. That copy then builds and runs with this checkout's .NET version, so the upgrade
# tests need no older SDK.
set -euo pipefail
repo=$(dirname "${BASH_SOURCE[0]}")/..
version=$(grep -oP '(?<=<TargetFramework>net)[^<]+' "$repo/Directory.Build.props")
cp "$repo/global.json" .
sed -i -E "s#(dotnet/(sdk|aspnet)):[0-9.]+#\1:$version#" compose/Dockerfile
sed -i 's#</TargetFramework>#&<RollForward>Major</RollForward>#' Directory.Build.props
