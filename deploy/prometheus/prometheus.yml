# Prometheus for one group of managers. Each regentd.yaml needs:
#
#   http: {plain: '0.0.0.0:7404'}
#
# Give each group a job of its own whose name begins with "regent": the rules and the board rely on that.

global:
  scrape_interval: 15s
  evaluation_interval: 15s

rule_files:
  - alerts.yml

scrape_configs:
  - job_name: regent
    static_configs:
      - targets: ['m1.example:7404', 'm2.example:7404', 'm3.example:7404']
