# Scrapes the admin listeners of a three-node cluster. The label `node` is the member id in cluster.toml: correct it when you replace a
# node, because alerts and dashboard name nodes by it.
# For a cluster of `holdfast init`, `holdfast deploy all` writes this file with addresses, authority and key.

global:
  # A flash sale lasts seconds; a scrape per minute would miss it.
  scrape_interval: 5s
  scrape_timeout: 4s
  # The default of a minute would delay every alert by up to two.
  evaluation_interval: 5s

rule_files:
  - alerts.yml

alerting:
  alertmanagers:
    - static_configs: [{ targets: ["127.0.0.1:9093"] }]

# Each further cluster needs a job of its own, such as holdfast-tickets.
scrape_configs:
  - job_name: holdfast
    metrics_path: /metrics
    static_configs:
      - targets: ["10.0.0.1:7111"]
        labels: { node: "1" }
      - targets: ["10.0.0.2:7111"]
        labels: { node: "2" }
      - targets: ["10.0.0.3:7111"]
        labels: { node: "3" }
