apiVersion: v2
name: kagami
description: A cluster of Kagami, a Kafka-compatible broker that mirrors another cluster with its offsets
type: application
version: 0.11.0
appVersion: 0.11.0
kubeVersion: ">=1.25.0-0"
