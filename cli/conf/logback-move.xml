<?xml version="1.0" encoding="UTF-8"?>
<!-- The log levels of kagami move. The command adds the file move.log in its directory. -->
<configuration>
  <!-- Suppress Logback's status messages unless this file is invalid. -->
  <statusListener class="ch.qos.logback.core.status.NopStatusListener"/>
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
  <root level="INFO"/>
</configuration>
