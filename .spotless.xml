<?xml version="1.0" encoding="UTF-8"?>
<!-- Checks the format of the Java sources; mvn spotless:apply corrects it. As a module of its own, the check uses the core that is idle
     while javac compiles the broker. This file is at the top level because Spotless reads only below a module's directory. -->
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.kagami</groupId><artifactId>kagami</artifactId><version>0.11.0</version>
    <relativePath>pom.xml</relativePath>
  </parent>
  <artifactId>format-check</artifactId>
  <packaging>pom</packaging>
  <name>Kagami format check</name>

  <dependencies>
    <!-- only delays this module until the broker's build begins -->
    <dependency><groupId>io.kagami</groupId><artifactId>mirror-engine</artifactId><scope>test</scope></dependency>
  </dependencies>

  <build>
    <directory>${project.basedir}/target/format-check</directory>
    <plugins>
      <plugin>
        <groupId>com.diffplug.spotless</groupId><artifactId>spotless-maven-plugin</artifactId>
        <executions>
          <execution>
            <phase>process-sources</phase>
            <goals><goal>check</goal></goals>
            <configuration>
              <filePatterns>.*\b(${lint.files})\.java</filePatterns>
              <java><includes><include>*/src/*/java/**/*.java</include><include>*/*/src/*/java/**/*.java</include></includes></java>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>
</project>
