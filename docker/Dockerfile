# Kagami from a checkout: docker build -f docker/Dockerfile -t kagami .
FROM maven:3.9-eclipse-temurin-17 AS build
WORKDIR /src
COPY . .
RUN mvn -B -q -pl cli -am package -Dmaven.test.skip=true

FROM eclipse-temurin:17-jre
RUN useradd --uid 10001 --create-home kagami && mkdir /data && chown kagami /data
COPY --from=build /src/cli/target/kagami /opt/kagami
COPY docker/kagami.properties /etc/kagami/kagami.properties
COPY docker/entrypoint.sh /entrypoint.sh
COPY docker/healthcheck.sh /healthcheck.sh
ENV PATH=/opt/kagami/bin:$PATH
USER kagami
VOLUME /data
EXPOSE 9092 9464
# exec form, and both scripts exec: SIGTERM reaches the broker, which shuts down cleanly
ENTRYPOINT ["/entrypoint.sh"]
CMD ["server"]
