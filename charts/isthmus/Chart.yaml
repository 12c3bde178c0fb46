apiVersion: v2
name: isthmus
description: A Kafka-compatible cluster whose agents produce in one cloud account and fetch in another
type: application
# Both are the version of the program. A test compares them, and scripts/helm.sh package replaces them for a release.
version: 0.7.0-dev
appVersion: 0.7.0-dev
kubeVersion: ">=1.29.0-0"
keywords: [kafka, streaming, s3, object-storage]
home: https://github.com/isthmusdata/isthmus
sources: [https://github.com/isthmusdata/isthmus]
