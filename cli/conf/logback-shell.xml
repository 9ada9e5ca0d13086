<?xml version="1.0" encoding="UTF-8"?>
<!-- CLI logging with KAGAMI_DEBUG=1. Logs go to stderr to keep them out of command output. -->
<configuration>
  <statusListener class="ch.qos.logback.core.status.NopStatusListener"/>
  <appender name="STDERR" class="ch.qos.logback.core.ConsoleAppender">
    <target>System.err</target>
    <encoder>
      <pattern>%d{HH:mm:ss.SSS} %-5level %logger{24} %msg %kvp%n</pattern>
    </encoder>
  </appender>
  <logger name="io.netty" level="INFO"/>
  <!-- These classes log tokens and token server responses. Kagami reports their errors itself, without secrets. -->
  <logger name="org.apache.kafka.common.security" level="OFF"/>
  <!-- These log session tokens and the contents of objects. -->
  <logger name="software.amazon.awssdk" level="OFF"/>
  <logger name="org.apache.hc" level="OFF"/>
  <root level="DEBUG">
    <appender-ref ref="STDERR"/>
  </root>
</configuration>
