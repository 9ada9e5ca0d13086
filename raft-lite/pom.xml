<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent><groupId>io.kagami</groupId><artifactId>kagami</artifactId><version>0.11.0</version></parent>
  <artifactId>raft-lite</artifactId>
  <name>Kagami raft-lite</name>
  <description>The metadata log: one Raft group</description>

  <dependencies>
    <dependency><groupId>io.microraft</groupId><artifactId>microraft</artifactId></dependency>
    <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-api</artifactId></dependency>
  </dependencies>
</project>
