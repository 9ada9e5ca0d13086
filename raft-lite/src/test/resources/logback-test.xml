<configuration>
  <appender name="STDOUT" class="ch.qos.logback.core.ConsoleAppender">
    <encoder><pattern>%d{HH:mm:ss.SSS} %-5level %thread %logger{0} %msg %kvp%n</pattern></encoder>
  </appender>
  <!-- the simulations inject thousands of faults, each of which would be logged -->
  <logger name="io.kagami.raft" level="ERROR"/>
  <logger name="io.microraft" level="ERROR" additivity="false"/>
  <root level="WARN"><appender-ref ref="STDOUT"/></root>
</configuration>
