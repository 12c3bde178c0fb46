#!/usr/bin/env bash
# A version of the Java client whose producers are not idempotent by default, with its driver for the tests of clients.
OLD_JAVA=17 exec "$(dirname "$0")/java.sh" java-2.8 org.apache.kafka:kafka-clients:2.8.2 org.slf4j:slf4j-simple:1.7.36
