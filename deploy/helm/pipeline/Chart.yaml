apiVersion: v2
name: pipeline
description: An event pipeline with statistics for teams that annotate data
type: application
# Generated from Directory.Build.props by: PIPELINE_WRITE_PAGES=1 ./dev test VersionTests plain_manifests
version: 0.6.0
appVersion: "0.6.0"
kubeVersion: ">=1.27.0-0"
