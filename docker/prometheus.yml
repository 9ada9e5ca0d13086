global:
  scrape_interval: 10s
  evaluation_interval: 10s

rule_files:
  - /etc/prometheus/alerts.yml

scrape_configs:
  - job_name: kagami
    static_configs:
      - targets: ["kagami1:9464", "kagami2:9464", "kagami3:9464"]
