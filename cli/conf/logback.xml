<?xml version="1.0" encoding="UTF-8"?>
<!-- The server's log goes to stdout; whoever starts the server decides where that ends. -->
<configuration>
  <!-- no message of logback itself unless something is wrong with this file -->
  <statusListener class="ch.qos.logback.core.status.NopStatusListener"/>
  <appender name="STDOUT" class="ch.qos.logback.core.ConsoleAppender">
    <encoder>
      <pattern>%d{yyyy-MM-dd'T'HH:mm:ss.SSSXXX} %-5level [%thread] %logger{24} %msg %kvp%n</pattern>
    </encoder>
  </appender>
  <logger name="io.netty" level="WARN"/>
  <logger name="net.openhft" level="WARN"/>
  <logger name="org.apache.kafka" level="WARN"/>
  <!-- These classes log tokens and token server responses. Kagami reports their errors itself, without secrets. -->
  <logger name="org.apache.kafka.common.security" level="OFF"/>
  <root level="INFO">
    <appender-ref ref="STDOUT"/>
  </root>
</configuration>
