<?xml version="1.0" encoding="UTF-8"?>
<!-- Broker logging. Output goes to stdout. -->
<configuration>
  <!-- Suppress Logback's status messages unless this file is invalid. -->
  <statusListener class="ch.qos.logback.core.status.NopStatusListener"/>
  <appender name="STDOUT" class="ch.qos.logback.core.ConsoleAppender">
    <encoder>
      <pattern>%d{yyyy-MM-dd'T'HH:mm:ss.SSSXXX} %-5level [%thread] %logger{24} %msg %kvp%n</pattern>
    </encoder>
  </appender>
  <logger name="io.netty" level="WARN"/>
  <!-- Kagami logs leader changes and quorum problems itself. -->
  <logger name="io.microraft" level="ERROR"/>
  <logger name="net.openhft" level="WARN"/>
  <logger name="org.apache.kafka" level="WARN"/>
  <!-- These classes log tokens and token server responses. Kagami reports their errors itself, without secrets. -->
  <logger name="org.apache.kafka.common.security" level="OFF"/>
  <!-- These log session tokens and the contents of objects. -->
  <logger name="software.amazon.awssdk" level="OFF"/>
  <logger name="org.apache.hc" level="OFF"/>
  <root level="INFO">
    <appender-ref ref="STDOUT"/>
  </root>
</configuration>
