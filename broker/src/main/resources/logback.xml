<configuration>
  <statusListener class="ch.qos.logback.core.status.NopStatusListener"/>
  <appender name="CONSOLE" class="ch.qos.logback.core.ConsoleAppender">
    <encoder>
      <pattern>%d{yyyy-MM-dd'T'HH:mm:ss.SSSXXX} %-5level [%thread] %logger{0} - %msg%replace( %kvp{NONE}){'^ $', ''}%n</pattern>
    </encoder>
  </appender>
  <logger name="io.netty" level="WARN"/>
  <logger name="net.openhft" level="WARN"/>
  <logger name="org.apache.kafka" level="WARN"/>
  <!-- These classes log tokens and token server responses. Kagami reports their errors itself, without secrets. -->
  <logger name="org.apache.kafka.common.security" level="OFF"/>
  <!-- These log session tokens and the contents of objects. -->
  <logger name="software.amazon.awssdk" level="OFF"/>
  <logger name="org.apache.hc" level="OFF"/>
  <root level="${KAGAMI_LOG_LEVEL:-INFO}">
    <appender-ref ref="CONSOLE"/>
  </root>
</configuration>
