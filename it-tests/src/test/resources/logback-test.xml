<configuration>
  <appender name="out" class="ch.qos.logback.core.ConsoleAppender">
    <encoder><pattern>%d{HH:mm:ss.SSS} %-5level %logger{0} %msg%n</pattern></encoder>
  </appender>
  <logger name="io.kagami" level="INFO"/>
  <!-- The benchmark raises this level, because a throttled client warns of every response. -->
  <logger name="org.apache.kafka.clients.NetworkClient" level="${kagami.client.log.level:-WARN}"/>
  <root level="WARN"><appender-ref ref="out"/></root>
</configuration>
