<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <!-- Kafka Streams, and Kafka's own format for JSON; the version is that of Streams. -->
  <modelVersion>4.0.0</modelVersion>
  <groupId>io.isthmus.e2e</groupId>
  <artifactId>streams-jobs</artifactId>
  <version>4.3.1</version>

  <dependencies>
    <dependency><groupId>org.apache.kafka</groupId><artifactId>kafka-streams</artifactId><version>${project.version}</version></dependency>
    <dependency><groupId>org.apache.kafka</groupId><artifactId>connect-json</artifactId><version>${project.version}</version></dependency>
    <dependency><groupId>org.apache.logging.log4j</groupId><artifactId>log4j-slf4j-impl</artifactId><version>2.25.4</version></dependency>
  </dependencies>
</project>
