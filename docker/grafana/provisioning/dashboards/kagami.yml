apiVersion: 1

providers:
  - name: Kagami
    type: file
    options:
      path: /var/lib/grafana/dashboards
