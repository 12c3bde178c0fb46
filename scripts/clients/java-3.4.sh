#!/usr/bin/env bash
# The Java client of Flink 1.20's connector, which never returns to its bootstrap address, with its driver.
OLD_JAVA=17 exec "$(dirname "$0")/java.sh" java-3.4 org.apache.kafka:kafka-clients:3.4.0 org.slf4j:slf4j-simple:1.7.36
