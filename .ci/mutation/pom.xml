<?xml version="1.0" encoding="UTF-8"?>
<!-- The libraries that .ci/mutate runs. This is not a module of the build. -->
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.kagami</groupId><artifactId>kagami</artifactId><version>0.11.0</version>
    <relativePath>../../pom.xml</relativePath>
  </parent>
  <artifactId>mutation-tools</artifactId>
  <packaging>pom</packaging>

  <dependencies>
    <dependency><groupId>org.pitest</groupId><artifactId>pitest-command-line</artifactId><version>1.31.0</version></dependency>
    <dependency><groupId>org.pitest</groupId><artifactId>pitest-junit5-plugin</artifactId><version>1.2.3</version></dependency>
    <dependency><groupId>org.junit.platform</groupId><artifactId>junit-platform-launcher</artifactId></dependency>
  </dependencies>
</project>
