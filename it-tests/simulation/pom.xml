<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.kagami</groupId><artifactId>kagami</artifactId><version>0.11.0</version>
    <relativePath>../../pom.xml</relativePath>
  </parent>
  <artifactId>simulation</artifactId>
  <name>Kagami simulation</name>
  <description>Whole nodes on one thread, from a seed</description>

  <properties>
    <!-- These JVMs live long enough for the optimizing compiler, if it takes only hot methods and inlines little. -->
    <test.jvm>-XX:Tier4InvocationThreshold=50000 -XX:Tier4MinInvocationThreshold=6000 -XX:Tier4CompileThreshold=150000
      -XX:MaxInlineLevel=6 -XX:FreqInlineSize=100 -XX:InlineSmallCode=1000</test.jvm>
    <forkCount>2</forkCount>
    <!-- the slow packages run first, so that short classes keep both cores busy until the end -->
    <surefire.runOrder>reversealphabetical</surefire.runOrder>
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
    <dependency><groupId>io.netty</groupId><artifactId>netty-resolver</artifactId><scope>test</scope></dependency>
    <!-- the simulation rewrites waits, reads the nodes' meters and logs, and runs the CLI -->
    <dependency><groupId>org.ow2.asm</groupId><artifactId>asm</artifactId><version>9.11.1</version><scope>test</scope></dependency>
    <dependency><groupId>io.micrometer</groupId><artifactId>micrometer-core</artifactId><scope>test</scope></dependency>
    <dependency><groupId>info.picocli</groupId><artifactId>picocli</artifactId><scope>test</scope></dependency>
    <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-api</artifactId><scope>test</scope></dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId><artifactId>maven-jar-plugin</artifactId>
        <executions>
          <execution>
            <!-- only the manifest matters; the agent's classes are on the class path of the tests -->
            <id>simulation-agent</id>
            <phase>process-test-classes</phase>
            <goals><goal>jar</goal></goals>
            <configuration>
              <classifier>agent</classifier>
              <archive>
                <manifestEntries>
                  <Premain-Class>io.kagami.sim.runtime.SimAgent</Premain-Class>
                  <Can-Retransform-Classes>true</Can-Retransform-Classes>
                  <Can-Redefine-Classes>true</Can-Redefine-Classes>
                </manifestEntries>
              </archive>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId><artifactId>maven-surefire-plugin</artifactId>
        <configuration>
          <systemPropertyVariables><kagami.root>${maven.multiModuleProjectDirectory}</kagami.root></systemPropertyVariables>
          <!-- hashCode=2 makes identity hashes constant, so that a seed replays in every JVM. -->
          <argLine>${coverage.jvm} -javaagent:${project.build.directory}/${project.build.finalName}-agent.jar
            -XX:+UnlockExperimentalVMOptions -XX:hashCode=2 ${jdk.jvm}
            -XX:+UseSerialGC -Xmx2g -Xmn256m -XX:+ExitOnOutOfMemoryError ${pages.jvm} ${test.jvm} -Dio.netty.leakDetection.level=disabled -Djqwik.database=</argLine>
        </configuration>
      </plugin>
    </plugins>
  </build>
</project>
