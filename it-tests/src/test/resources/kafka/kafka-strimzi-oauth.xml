<?xml version="1.0" encoding="UTF-8"?>
<!-- Names the jars of Strimzi's OAuth plug-ins. Nothing is built. -->
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>io.kagami.forked</groupId>
  <artifactId>kafka-strimzi-oauth</artifactId>
  <version>1</version>
  <packaging>pom</packaging>
  <properties><oauth.version>0.18.1</oauth.version></properties>
  <dependencies>
    <dependency><groupId>io.strimzi</groupId><artifactId>kafka-oauth-server</artifactId><version>${oauth.version}</version></dependency>
    <dependency><groupId>io.strimzi</groupId><artifactId>kafka-oauth-server-plain</artifactId><version>${oauth.version}</version></dependency>
    <dependency><groupId>io.strimzi</groupId><artifactId>kafka-oauth-client</artifactId><version>${oauth.version}</version></dependency>
  </dependencies>
</project>
