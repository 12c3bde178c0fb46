<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <!-- Kafka Connect with its connectors for files, and MirrorMaker 2, which runs on it; the version is that of all. -->
  <modelVersion>4.0.0</modelVersion>
  <groupId>io.isthmus.e2e</groupId>
  <artifactId>connect</artifactId>
  <version>4.3.1</version>

  <dependencies>
    <dependency><groupId>org.apache.kafka</groupId><artifactId>connect-runtime</artifactId><version>${project.version}</version></dependency>
    <dependency><groupId>org.apache.kafka</groupId><artifactId>connect-file</artifactId><version>${project.version}</version></dependency>
    <dependency><groupId>org.apache.kafka</groupId><artifactId>connect-mirror</artifactId><version>${project.version}</version></dependency>
    <dependency><groupId>org.apache.logging.log4j</groupId><artifactId>log4j-slf4j-impl</artifactId><version>2.25.4</version></dependency>
    <!-- Confluent's AvroConverter 7.0.1 with its serializer and client. Confluent doesn't publish them at Maven Central. Apache Pulsar does,
         under other package names. Of the jar's dependencies, Connect lacks only Guava. -->
    <dependency>
      <groupId>org.apache.pulsar</groupId><artifactId>kafka-connect-avro-converter-shaded</artifactId><version>2.10.2</version>
      <exclusions><exclusion><groupId>*</groupId><artifactId>*</artifactId></exclusion></exclusions>
    </dependency>
    <dependency><groupId>com.google.guava</groupId><artifactId>guava</artifactId><version>31.0.1-jre</version></dependency>
  </dependencies>
</project>
