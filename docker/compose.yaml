# A source, a Kagami cluster of three nodes, Prometheus and Grafana. Ports are published on 127.0.0.1 only: nothing here asks for a password.
x-kagami: &kagami
  build:
    context: ..
    dockerfile: docker/Dockerfile
  depends_on:
    - source
  init: true
  # The broker exits when it runs out of memory or meets a bug, and recovers at the next start.
  restart: unless-stopped
  mem_limit: 1g
  stop_grace_period: 45s
  healthcheck:
    test: ["CMD", "/healthcheck.sh"]
    interval: 5s
    timeout: 5s
    start_period: 2m

x-kagami-environment: &kagami-environment
  KAFKA_PROCESS_ROLES: broker,controller
  KAFKA_LISTENERS: HOST://0.0.0.0:9092,NETWORK://0.0.0.0:19092,CONTROLLER://0.0.0.0:9093
  KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: HOST:PLAINTEXT,NETWORK:PLAINTEXT,CONTROLLER:PLAINTEXT
  KAFKA_ALLOW_PLAINTEXT: "true"
  KAFKA_INTER_BROKER_LISTENER_NAME: NETWORK
  KAFKA_CONTROLLER_LISTENER_NAMES: CONTROLLER
  KAFKA_CONTROLLER_QUORUM_VOTERS: 1@kagami1:9093,2@kagami2:9093,3@kagami3:9093
  KAFKA_METRICS_LISTENER: http://0.0.0.0:9464
  KAFKA_STATUS_PAGE_ENABLE: "true"

services:
  source:
    image: apache/kafka:4.3.1
    environment:
      KAFKA_NODE_ID: 1
      KAFKA_PROCESS_ROLES: broker,controller
      KAFKA_CONTROLLER_QUORUM_VOTERS: 1@source:9093
      KAFKA_CONTROLLER_LISTENER_NAMES: CONTROLLER
      KAFKA_LISTENERS: HOST://0.0.0.0:29092,NETWORK://0.0.0.0:19092,CONTROLLER://0.0.0.0:9093
      KAFKA_ADVERTISED_LISTENERS: HOST://localhost:29092,NETWORK://source:19092
      KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: HOST:PLAINTEXT,NETWORK:PLAINTEXT,CONTROLLER:PLAINTEXT
      KAFKA_INTER_BROKER_LISTENER_NAME: NETWORK
      KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR: 1
      KAFKA_TRANSACTION_STATE_LOG_REPLICATION_FACTOR: 1
      KAFKA_TRANSACTION_STATE_LOG_MIN_ISR: 1
      KAFKA_LOG_DIRS: /var/lib/kafka/data
    ports:
      - "127.0.0.1:29092:29092"
    volumes:
      - source-data:/var/lib/kafka/data
    restart: unless-stopped

  kagami1:
    <<: *kagami
    environment:
      <<: *kagami-environment
      KAFKA_NODE_ID: 1
      KAFKA_ADVERTISED_LISTENERS: HOST://localhost:9092,NETWORK://kagami1:19092
    ports:
      - "127.0.0.1:9092:9092"
      - "127.0.0.1:9464:9464"
    volumes:
      - kagami1-data:/data

  kagami2:
    <<: *kagami
    environment:
      <<: *kagami-environment
      KAFKA_NODE_ID: 2
      KAFKA_ADVERTISED_LISTENERS: HOST://localhost:9192,NETWORK://kagami2:19092
    ports:
      - "127.0.0.1:9192:9092"
      - "127.0.0.1:9465:9464"
    volumes:
      - kagami2-data:/data

  kagami3:
    <<: *kagami
    environment:
      <<: *kagami-environment
      KAFKA_NODE_ID: 3
      KAFKA_ADVERTISED_LISTENERS: HOST://localhost:9292,NETWORK://kagami3:19092
    ports:
      - "127.0.0.1:9292:9092"
      - "127.0.0.1:9466:9464"
    volumes:
      - kagami3-data:/data

  prometheus:
    image: prom/prometheus:v3.5.0
    ports:
      - "127.0.0.1:9090:9090"
    volumes:
      - ./prometheus.yml:/etc/prometheus/prometheus.yml:ro
      - ./alerts.yml:/etc/prometheus/alerts.yml:ro
      - prometheus-data:/prometheus
    restart: unless-stopped

  grafana:
    image: grafana/grafana:12.1.0
    depends_on:
      - prometheus
    environment:
      GF_AUTH_ANONYMOUS_ENABLED: "true"
      GF_AUTH_ANONYMOUS_ORG_ROLE: Viewer
      GF_ANALYTICS_REPORTING_ENABLED: "false"
    ports:
      - "127.0.0.1:3000:3000"
    volumes:
      - ./grafana/provisioning:/etc/grafana/provisioning:ro
      - ./grafana/dashboards:/var/lib/grafana/dashboards:ro
    restart: unless-stopped

volumes:
  source-data:
  kagami1-data:
  kagami2-data:
  kagami3-data:
  prometheus-data:
