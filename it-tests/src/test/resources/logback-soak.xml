<configuration>
  <appender name="file" class="ch.qos.logback.core.FileAppender">
    <file>${kagami.it.dir}/clients.log</file>
    <encoder><pattern>%d{HH:mm:ss.SSS} %-5level %logger{0} %msg%n</pattern></encoder>
  </appender>
  <logger name="io.kagami" level="INFO"/>
  <logger name="org.apache.kafka.clients.consumer.internals" level="INFO"/>
  <logger name="org.apache.kafka.clients.producer.internals" level="INFO"/>
  <root level="WARN"><appender-ref ref="file"/></root>
</configuration>
