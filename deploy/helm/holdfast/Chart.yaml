apiVersion: v2
name: holdfast
description: Inventory for flash sales, as a Raft cluster with keys, TLS and a continuous backup
type: application
version: 0.9.0
appVersion: 0.9.0
kubeVersion: ">=1.31.0-0"
