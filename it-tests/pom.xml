<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent><groupId>io.kagami</groupId><artifactId>kagami</artifactId><version>0.11.0</version></parent>
  <artifactId>it-tests</artifactId>
  <name>Kagami it-tests</name>
  <description>Promises kept against the real thing</description>

  <properties>
    <jmh.version>1.37</jmh.version>
    <bouncycastle.version>1.87</bouncycastle.version>
    <kerby.version>2.1.2</kerby.version>
    <!-- the test JVMs mostly wait for other processes -->
    <test.forks>2</test.forks>
    <!-- LayeringTest holds all classes, and a growing heap costs it several full collections -->
    <module.jvm>-Xms1g</module.jvm>
  </properties>

  <dependencies>
    <dependency><groupId>io.kagami</groupId><artifactId>cli</artifactId><scope>test</scope></dependency>
    <dependency><groupId>io.kagami</groupId><artifactId>broker</artifactId><scope>test</scope></dependency>
    <dependency><groupId>io.kagami</groupId><artifactId>mirror-engine</artifactId><scope>test</scope></dependency>
    <dependency><groupId>io.kagami</groupId><artifactId>log-storage</artifactId><scope>test</scope></dependency>
    <dependency><groupId>io.kagami</groupId><artifactId>raft-lite</artifactId><scope>test</scope></dependency>
    <dependency><groupId>io.kagami</groupId><artifactId>protocol</artifactId><scope>test</scope></dependency>
    <dependency><groupId>org.apache.kafka</groupId><artifactId>kafka-clients</artifactId><scope>test</scope></dependency>
    <dependency><groupId>io.netty</groupId><artifactId>netty-transport</artifactId><scope>test</scope></dependency>
    <dependency><groupId>io.netty</groupId><artifactId>netty-common</artifactId><scope>test</scope></dependency>
    <dependency><groupId>io.netty</groupId><artifactId>netty-buffer</artifactId><scope>test</scope></dependency>
    <dependency><groupId>io.netty</groupId><artifactId>netty-codec-base</artifactId><scope>test</scope></dependency>
    <dependency><groupId>io.netty</groupId><artifactId>netty-handler</artifactId><scope>test</scope></dependency>
    <!-- runs a test again in a network namespace -->
    <dependency><groupId>org.junit.platform</groupId><artifactId>junit-platform-launcher</artifactId><scope>test</scope></dependency>
    <dependency><groupId>org.junit.platform</groupId><artifactId>junit-platform-engine</artifactId><scope>test</scope></dependency>
    <dependency><groupId>com.tngtech.archunit</groupId><artifactId>archunit</artifactId><scope>test</scope></dependency>
    <!-- the second kind of source; needs a container engine, the default needs none -->
    <dependency><groupId>org.testcontainers</groupId><artifactId>testcontainers-kafka</artifactId><scope>test</scope></dependency>
    <dependency><groupId>org.testcontainers</groupId><artifactId>testcontainers</artifactId><scope>test</scope></dependency>
    <!-- comes with Testcontainers; named because a test stops and kills containers through it -->
    <dependency><groupId>com.github.docker-java</groupId><artifactId>docker-java-api</artifactId><version>3.7.1</version><scope>test</scope></dependency>
    <!-- certificates and a Kerberos KDC for secured sources -->
    <dependency><groupId>org.bouncycastle</groupId><artifactId>bcpkix-jdk18on</artifactId><version>${bouncycastle.version}</version><scope>test</scope></dependency>
    <dependency><groupId>org.bouncycastle</groupId><artifactId>bcprov-jdk18on</artifactId><version>${bouncycastle.version}</version><scope>test</scope></dependency>
    <dependency><groupId>org.apache.kerby</groupId><artifactId>kerb-core</artifactId><version>${kerby.version}</version><scope>test</scope></dependency>
    <dependency>
      <groupId>org.apache.kerby</groupId><artifactId>kerb-simplekdc</artifactId><version>${kerby.version}</version><scope>test</scope>
      <exclusions>
        <!-- Testcontainers brings another version -->
        <exclusion><groupId>commons-io</groupId><artifactId>commons-io</artifactId></exclusion>
        <!-- used only by the remote administration tool -->
        <exclusion><groupId>org.jboss.xnio</groupId><artifactId>*</artifactId></exclusion>
        <exclusion><groupId>org.jline</groupId><artifactId>*</artifactId></exclusion>
        <exclusion><groupId>com.jcraft</groupId><artifactId>*</artifactId></exclusion>
      </exclusions>
    </dependency>
    <!-- an embedded S3 server, with only the libraries that its file system back end needs -->
    <dependency>
      <groupId>org.gaul</groupId><artifactId>s3proxy</artifactId><version>4.4.0</version><scope>test</scope>
      <exclusions><exclusion><groupId>*</groupId><artifactId>*</artifactId></exclusion></exclusions>
    </dependency>
    <dependency><groupId>jakarta.servlet</groupId><artifactId>jakarta.servlet-api</artifactId><version>6.1.0</version><scope>test</scope></dependency>
    <dependency><groupId>tools.jackson.dataformat</groupId><artifactId>jackson-dataformat-xml</artifactId><version>3.3.1</version><scope>test</scope></dependency>
    <dependency>
      <groupId>com.google.guava</groupId><artifactId>guava</artifactId><version>33.8.0-jre</version><scope>test</scope>
      <exclusions><exclusion><groupId>org.jspecify</groupId><artifactId>jspecify</artifactId></exclusion></exclusions>
    </dependency>
    <!-- prepares buckets, and is the baseline of their benchmark -->
    <dependency><groupId>software.amazon.awssdk</groupId><artifactId>s3</artifactId><scope>test</scope></dependency>
    <dependency><groupId>software.amazon.awssdk</groupId><artifactId>sts</artifactId><scope>test</scope></dependency>
    <dependency><groupId>software.amazon.awssdk</groupId><artifactId>auth</artifactId><scope>test</scope></dependency>
    <dependency><groupId>software.amazon.awssdk</groupId><artifactId>aws-core</artifactId><scope>test</scope></dependency>
    <dependency><groupId>software.amazon.awssdk</groupId><artifactId>sdk-core</artifactId><scope>test</scope></dependency>
    <dependency><groupId>software.amazon.awssdk</groupId><artifactId>regions</artifactId><scope>test</scope></dependency>
    <dependency><groupId>software.amazon.awssdk</groupId><artifactId>utils</artifactId><scope>test</scope></dependency>
    <dependency><groupId>software.amazon.awssdk</groupId><artifactId>http-client-spi</artifactId><scope>test</scope></dependency>
    <dependency><groupId>info.picocli</groupId><artifactId>picocli</artifactId><scope>test</scope></dependency>
    <!-- benchmarks that are started by hand -->
    <dependency><groupId>org.openjdk.jmh</groupId><artifactId>jmh-core</artifactId><version>${jmh.version}</version><scope>test</scope></dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId><artifactId>maven-compiler-plugin</artifactId>
        <configuration>
          <annotationProcessorPaths combine.children="append">
            <path><groupId>org.openjdk.jmh</groupId><artifactId>jmh-generator-annprocess</artifactId><version>${jmh.version}</version></path>
          </annotationProcessorPaths>
        </configuration>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId><artifactId>maven-surefire-plugin</artifactId>
        <configuration>
          <!-- one goal runs them all: the checks of the architecture and the tests against real Kafka -->
          <includes>
            <include>**/*Test.java</include>
            <include>**/*IT.java</include>
          </includes>
          <!-- the JVMs take one class after the other from a common list; this order starts with the slow packages and ends with the checks of the sources -->
          <forkCount>${test.forks}</forkCount>
          <reuseForks>true</reuseForks>
          <runOrder>reversealphabetical</runOrder>
          <systemPropertyVariables>
            <kagami.root>${maven.multiModuleProjectDirectory}</kagami.root>
            <!-- 1000 ports for each JVM, from 11000 -->
            <kagami.it.ports>1${surefire.forkNumber}000</kagami.it.ports>
            <kagami.it.dir>${project.build.directory}/it/${surefire.forkNumber}</kagami.it.dir>
          </systemPropertyVariables>
        </configuration>
      </plugin>
    </plugins>
  </build>
</project>
