#!/usr/bin/env bash
# Confluent's serializers for Node.js.
exec "$(dirname "$0")/../node-client.sh" node-serializers
