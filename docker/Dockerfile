# Kagami from a checkout: docker build -f docker/Dockerfile --build-arg COMMIT=$(git rev-parse HEAD) -t kagami:0.11.0 .
FROM maven:3.10-eclipse-temurin-25 AS build
WORKDIR /src
COPY . .
# The build context has no .git.
ARG COMMIT=unknown
RUN mvn -B -q -pl cli -am package -Dmaven.test.skip=true "-Dgit.commit.id=$COMMIT"

FROM eclipse-temurin:25-jre
# The Helm chart reads a pod's zone with curl, which not every release of the base image has.
RUN command -v curl || (apt-get update && apt-get install -y --no-install-recommends curl && rm -r /var/lib/apt/lists/*)
# A new volume takes the owner of its mount point, so the data directories of Kafka's images exist too.
# Group 0 is for platforms that assign a user ID.
RUN useradd --uid 10001 --create-home kagami \
    && install -d -o kagami -g 0 -m 775 /var/lib/kafka /bitnami /bitnami/kafka \
    && install -d -o kagami -g 0 -m 770 /data /var/lib/kafka/data /bitnami/kafka/data \
    && install -d -o kagami -g 0 -m 1777 /tmp/kafka-logs /tmp/kraft-combined-logs
COPY --from=build /src/cli/target/kagami /opt/kagami
COPY docker/kagami.properties /etc/kagami/kagami.properties
COPY docker/entrypoint.sh /entrypoint.sh
COPY docker/healthcheck.sh /healthcheck.sh
ARG COMMIT=unknown
LABEL org.opencontainers.image.title="Kagami" \
      org.opencontainers.image.version="0.11.0" \
      org.opencontainers.image.revision="$COMMIT"
ENV PATH=/opt/kagami/bin:$PATH
USER kagami
VOLUME /data
EXPOSE 9092 9464
# exec form, and both scripts exec: SIGTERM reaches the broker, which shuts down cleanly
ENTRYPOINT ["/entrypoint.sh"]
CMD ["server"]
