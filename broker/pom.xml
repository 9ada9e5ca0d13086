<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent><groupId>io.kagami</groupId><artifactId>kagami</artifactId><version>0.11.0</version></parent>
  <artifactId>broker</artifactId>
  <name>Kagami broker</name>
  <description>Wires everything; the only module that knows all</description>

  <properties>
    <!-- many tests wait for a timeout or a disk -->
    <forkCount>4</forkCount>
    <!-- starts the longest class, ClusterNetworkTest, early -->
    <surefire.runOrder>reversealphabetical</surefire.runOrder>
  </properties>

  <dependencies>
    <dependency><groupId>io.kagami</groupId><artifactId>protocol</artifactId></dependency>
    <dependency><groupId>io.kagami</groupId><artifactId>log-storage</artifactId></dependency>
    <dependency><groupId>io.kagami</groupId><artifactId>raft-lite</artifactId></dependency>
    <dependency><groupId>io.kagami</groupId><artifactId>mirror-engine</artifactId></dependency>
    <dependency><groupId>io.netty</groupId><artifactId>netty-buffer</artifactId></dependency>
    <dependency><groupId>io.netty</groupId><artifactId>netty-common</artifactId></dependency>
    <dependency><groupId>io.netty</groupId><artifactId>netty-transport</artifactId></dependency>
    <dependency><groupId>io.netty</groupId><artifactId>netty-transport-native-unix-common</artifactId></dependency>
    <dependency><groupId>io.netty</groupId><artifactId>netty-handler</artifactId></dependency>
    <dependency><groupId>io.netty</groupId><artifactId>netty-codec-base</artifactId></dependency>
    <dependency><groupId>io.netty</groupId><artifactId>netty-codec-http</artifactId></dependency>
    <dependency><groupId>org.apache.kafka</groupId><artifactId>kafka-clients</artifactId></dependency>
    <dependency><groupId>com.fasterxml.jackson.core</groupId><artifactId>jackson-annotations</artifactId></dependency>
    <dependency><groupId>com.fasterxml.jackson.core</groupId><artifactId>jackson-core</artifactId></dependency>
    <dependency><groupId>com.fasterxml.jackson.core</groupId><artifactId>jackson-databind</artifactId></dependency>
    <dependency><groupId>com.fasterxml.jackson.dataformat</groupId><artifactId>jackson-dataformat-smile</artifactId></dependency>
    <dependency><groupId>info.picocli</groupId><artifactId>picocli</artifactId></dependency>
    <dependency><groupId>io.micrometer</groupId><artifactId>micrometer-core</artifactId></dependency>
    <dependency><groupId>io.micrometer</groupId><artifactId>micrometer-registry-prometheus</artifactId></dependency>
    <dependency><groupId>io.prometheus</groupId><artifactId>prometheus-metrics-model</artifactId></dependency>
    <dependency><groupId>software.amazon.awssdk</groupId><artifactId>s3</artifactId></dependency>
    <dependency><groupId>software.amazon.awssdk</groupId><artifactId>apache5-client</artifactId></dependency>
    <dependency><groupId>software.amazon.awssdk</groupId><artifactId>auth</artifactId></dependency>
    <dependency><groupId>software.amazon.awssdk</groupId><artifactId>aws-core</artifactId></dependency>
    <dependency><groupId>software.amazon.awssdk</groupId><artifactId>sdk-core</artifactId></dependency>
    <dependency><groupId>software.amazon.awssdk</groupId><artifactId>http-auth-aws</artifactId></dependency>
    <dependency><groupId>software.amazon.awssdk</groupId><artifactId>http-auth-spi</artifactId></dependency>
    <dependency><groupId>software.amazon.awssdk</groupId><artifactId>http-client-spi</artifactId></dependency>
    <dependency><groupId>software.amazon.awssdk</groupId><artifactId>identity-spi</artifactId></dependency>
    <dependency><groupId>software.amazon.awssdk</groupId><artifactId>profiles</artifactId></dependency>
    <dependency><groupId>software.amazon.awssdk</groupId><artifactId>regions</artifactId></dependency>
    <dependency><groupId>software.amazon.awssdk</groupId><artifactId>retries</artifactId></dependency>
    <dependency><groupId>software.amazon.awssdk</groupId><artifactId>retries-spi</artifactId></dependency>
    <dependency><groupId>software.amazon.awssdk</groupId><artifactId>utils</artifactId></dependency>
    <!-- the credentials chain assumes roles with it, as for a Kubernetes service account -->
    <dependency><groupId>software.amazon.awssdk</groupId><artifactId>sts</artifactId><scope>runtime</scope></dependency>
    <!-- and uses these for a profile of IAM Identity Center -->
    <dependency><groupId>software.amazon.awssdk</groupId><artifactId>sso</artifactId><scope>runtime</scope></dependency>
    <dependency><groupId>software.amazon.awssdk</groupId><artifactId>ssooidc</artifactId><scope>runtime</scope></dependency>
    <!-- and this for a profile of aws login -->
    <dependency><groupId>software.amazon.awssdk</groupId><artifactId>signin</artifactId><scope>runtime</scope></dependency>
    <dependency><groupId>org.apache.httpcomponents.client5</groupId><artifactId>httpclient5</artifactId></dependency>
    <dependency><groupId>org.apache.httpcomponents.core5</groupId><artifactId>httpcore5</artifactId></dependency>
    <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-api</artifactId></dependency>
    <dependency><groupId>ch.qos.logback</groupId><artifactId>logback-classic</artifactId><scope>compile</scope></dependency>
    <!-- StandardAuthorizer, the oracle for the ACL sync -->
    <dependency>
      <groupId>org.apache.kafka</groupId><artifactId>kafka-metadata</artifactId><version>${kafka.version}</version><scope>test</scope>
      <exclusions>
        <exclusion><groupId>org.apache.kafka</groupId><artifactId>kafka-raft</artifactId></exclusion>
        <exclusion><groupId>com.fasterxml.jackson.core</groupId><artifactId>*</artifactId></exclusion>
        <exclusion><groupId>com.yammer.metrics</groupId><artifactId>*</artifactId></exclusion>
        <exclusion><groupId>net.sf.jopt-simple</groupId><artifactId>*</artifactId></exclusion>
        <exclusion><groupId>org.slf4j</groupId><artifactId>*</artifactId></exclusion>
      </exclusions>
    </dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId><artifactId>maven-jar-plugin</artifactId>
        <configuration>
          <archive><manifest><addDefaultImplementationEntries>true</addDefaultImplementationEntries></manifest></archive>
        </configuration>
      </plugin>
    </plugins>
  </build>
</project>
