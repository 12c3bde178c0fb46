<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <!-- The jobs of the end-to-end tests; their version is that of Spark. -->
  <modelVersion>4.0.0</modelVersion>
  <groupId>io.isthmus.e2e</groupId>
  <artifactId>spark-jobs</artifactId>
  <version>4.2.0</version>

  <dependencies>
    <dependency><groupId>org.apache.spark</groupId><artifactId>spark-sql_2.13</artifactId><version>${project.version}</version></dependency>
    <dependency><groupId>org.apache.spark</groupId><artifactId>spark-sql-kafka-0-10_2.13</artifactId><version>${project.version}</version></dependency>
  </dependencies>
</project>
