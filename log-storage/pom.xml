<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent><groupId>io.kagami</groupId><artifactId>kagami</artifactId><version>0.11.0</version></parent>
  <artifactId>log-storage</artifactId>
  <name>Kagami log-storage</name>
  <description>One partition is one directory of segments</description>

  <properties>
    <forkCount>2</forkCount>
  </properties>

  <dependencies>
    <dependency><groupId>net.openhft</groupId><artifactId>chronicle-bytes</artifactId></dependency>
    <dependency><groupId>net.openhft</groupId><artifactId>chronicle-core</artifactId></dependency>
    <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-api</artifactId></dependency>
  </dependencies>

  <profiles>
    <profile>
      <!-- The tests create and delete many small files, and simulate the loss of unflushed data themselves. -->
      <id>tmpfs</id>
      <activation><file><exists>/dev/shm</exists></file></activation>
      <properties><module.jvm>-Djava.io.tmpdir=/dev/shm</module.jvm></properties>
    </profile>
  </profiles>
</project>
