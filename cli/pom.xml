<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent><groupId>io.kagami</groupId><artifactId>kagami</artifactId><version>0.11.0</version></parent>
  <artifactId>cli</artifactId>
  <name>Kagami cli</name>
  <description>The kagami command and the distribution</description>

  <properties>
    <!-- some tests wait for scripts; this order starts the longest class, HelpTest, early -->
    <forkCount>3</forkCount>
    <surefire.runOrder>alphabetical</surefire.runOrder>
  </properties>

  <dependencies>
    <dependency><groupId>io.netty</groupId><artifactId>netty-transport</artifactId></dependency>
    <dependency><groupId>io.netty</groupId><artifactId>netty-common</artifactId></dependency>
    <dependency><groupId>io.kagami</groupId><artifactId>protocol</artifactId></dependency>
    <dependency><groupId>org.apache.kafka</groupId><artifactId>kafka-clients</artifactId></dependency>
    <dependency><groupId>info.picocli</groupId><artifactId>picocli</artifactId></dependency>
    <dependency><groupId>com.fasterxml.jackson.core</groupId><artifactId>jackson-core</artifactId></dependency>
    <dependency><groupId>org.yaml</groupId><artifactId>snakeyaml</artifactId></dependency>
    <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-api</artifactId></dependency>
    <dependency><groupId>org.jline</groupId><artifactId>jline-reader</artifactId></dependency>
    <dependency><groupId>org.jline</groupId><artifactId>jline-terminal</artifactId></dependency>
    <dependency><groupId>org.jline</groupId><artifactId>jline-terminal-jni</artifactId><scope>runtime</scope></dependency>
    <!-- for the distribution only: the CLI reaches a broker through the protocol -->
    <dependency><groupId>io.kagami</groupId><artifactId>broker</artifactId><scope>runtime</scope></dependency>
    <dependency><groupId>ch.qos.logback</groupId><artifactId>logback-classic</artifactId><scope>runtime</scope></dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId><artifactId>maven-clean-plugin</artifactId>
        <executions>
          <execution>
            <!-- After a change of version, the old jars would remain on the class path. The launcher deletes them itself. -->
            <id>previous-distribution</id>
            <phase>${release.phase}</phase>
            <goals><goal>clean</goal></goals>
            <configuration>
              <excludeDefaultDirectories>true</excludeDefaultDirectories>
              <filesets>
                <fileset>
                  <directory>${project.basedir}/target</directory>
                  <includes><include>kagami/lib/**</include><include>kagami-*.tar.gz</include></includes>
                </fileset>
              </filesets>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId><artifactId>maven-dependency-plugin</artifactId>
        <executions>
          <execution>
            <!-- src/licenses has the texts that the jars lack -->
            <id>licence-texts</id>
            <phase>${release.phase}</phase>
            <goals><goal>unpack-dependencies</goal></goals>
            <configuration>
              <includeScope>runtime</includeScope>
              <excludeGroupIds>io.kagami</excludeGroupIds>
              <includes>LICENSE,NOTICE,META-INF/*LICENSE*,META-INF/*NOTICE*,META-INF/license/*.txt</includes>
              <fileMappers><fileMapper implementation="org.codehaus.plexus.components.io.filemappers.FlattenFileMapper"/></fileMappers>
              <outputDirectory>${project.build.directory}/release/licenses</outputDirectory>
              <useSubDirectoryPerArtifact>true</useSubDirectoryPerArtifact>
              <stripVersion>true</stripVersion>
              <stripType>true</stripType>
              <!-- the directories have no version, so they may still have the texts of another one -->
              <overWriteReleases>true</overWriteReleases>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>org.codehaus.mojo</groupId><artifactId>license-maven-plugin</artifactId>
        <executions>
          <execution>
            <id>licence-list</id>
            <phase>${release.phase}</phase>
            <goals><goal>add-third-party</goal></goals>
            <configuration>
              <includedScopes>compile,runtime</includedScopes>
              <excludedGroups>io\.kagami</excludedGroups>
              <failOnMissing>true</failOnMissing>
              <force>true</force>
              <outputDirectory>${project.build.directory}/release/licenses</outputDirectory>
              <licenseMerges>
                <licenseMerge>Apache-2.0|Apache License, Version 2.0|The Apache License, Version 2.0|The Apache Software License, Version 2.0|The Apache Software License, version 2.0</licenseMerge>
                <licenseMerge>BSD-2-Clause|BSD 2-Clause License</licenseMerge>
              </licenseMerges>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>org.cyclonedx</groupId><artifactId>cyclonedx-maven-plugin</artifactId>
        <executions>
          <execution>
            <id>sbom</id>
            <phase>${release.phase}</phase>
            <goals><goal>makeBom</goal></goals>
            <configuration>
              <projectType>application</projectType>
              <includeProvidedScope>false</includeProvidedScope>
              <outputDirectory>${project.build.directory}/release</outputDirectory>
              <outputName>sbom.cdx</outputName>
              <outputFormat>json</outputFormat>
              <skipAttach>true</skipAttach>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId><artifactId>maven-resources-plugin</artifactId>
        <executions>
          <execution>
            <!-- tells bin/kagami of the checkout that it need not build again -->
            <id>built</id>
            <phase>package</phase>
            <goals><goal>copy-resources</goal></goals>
            <configuration>
              <outputDirectory>${project.basedir}/target/kagami</outputDirectory>
              <resources><resource><directory>src/built</directory><filtering>true</filtering></resource></resources>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId><artifactId>maven-assembly-plugin</artifactId>
        <!-- also in the profile unlinted -->
        <configuration><outputDirectory>${project.basedir}/target</outputDirectory></configuration>
        <executions>
          <execution>
            <id>distribution-directory</id>
            <phase>package</phase>
            <goals><goal>single</goal></goals>
            <configuration>
              <descriptors><descriptor>src/assembly/dir.xml</descriptor></descriptors>
              <finalName>kagami</finalName>
              <appendAssemblyId>false</appendAssemblyId>
              <attach>false</attach>
            </configuration>
          </execution>
          <execution>
            <id>distribution-tarball</id>
            <phase>${release.phase}</phase>
            <goals><goal>single</goal></goals>
            <configuration>
              <descriptors><descriptor>src/assembly/tar.xml</descriptor></descriptors>
              <finalName>kagami-${project.version}</finalName>
              <appendAssemblyId>false</appendAssemblyId>
              <attach>false</attach>
              <tarLongFileMode>posix</tarLongFileMode>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>
</project>
