apiVersion: v2
name: env-cli
description: A cluster of env-cli, and an operator that delivers its environments as Secrets
type: application
version: 0.9.0
appVersion: 0.9.0
kubeVersion: '>=1.30.0-0'
keywords: [configuration, environment, secrets]
