# Prometheus alert rules for one Pi-Controller mesh, scraped by the job "pi-controller".
# Mesh-wide series are aggregated, so that an alert goes on when another node starts to report them.
groups:
  - name: pi-controller-nodes
    rules:
      - alert: PiControllerNodeDown
        expr: up{job="pi-controller"} == 0
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} does not answer Prometheus"
          description: Check its power and network. Prometheus' page Targets shows the error.
      - alert: PiControllerNodeOutOfMesh
        expr: |
          min by (node) (picontroller_node_membership{state="alive"}) == 0
          unless on (node) label_replace(up{job="pi-controller"} == 0, "node", "$1", "instance", "(.*)")
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "Other nodes cannot reach {{ $labels.node }}"
          description: Check the network and firewalls between the nodes.
      - alert: PiControllerMeshMetricsMissing
        expr: absent(picontroller_mesh_reporter == 1)
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: No node reports on the mesh, so clusters and operations are not watched
          description: Check that Prometheus reaches every node, and that its token has not expired.
      - alert: PiControllerMetricsIncomplete
        expr: picontroller_scrape_failed_collectors > 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "Some metrics of {{ $labels.node }} are missing"
          description: The node's log says why.
      - alert: PiControllerNodeHot
        expr: picontroller_node_temperature_celsius > 80
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.node }} is hotter than 80 °C"
          description: It slows down at this temperature. Improve its cooling.
      - alert: PiControllerUnderVoltage
        expr: max_over_time(picontroller_node_throttling{flag="underVoltage"}[15m]) == 1
        labels: { severity: warning }
        annotations:
          summary: "The voltage of {{ $labels.node }} has been too low"
          description: Use a stronger power supply or a shorter cable.
      - alert: PiControllerDiskAlmostFull
        expr: picontroller_node_disk_used_bytes / picontroller_node_disk_total_bytes > 0.9
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "The disk of {{ $labels.node }} is {{ $value | humanizePercentage }} full"
          description: Free some space.
      - alert: PiControllerMemoryAlmostFull
        expr: picontroller_node_memory_used_bytes / picontroller_node_memory_total_bytes > 0.9
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "The memory of {{ $labels.node }} is {{ $value | humanizePercentage }} full"
          description: Move some of its work to another node.

  - name: pi-controller-problems
    rules:
      - alert: PiControllerCriticalProblem
        expr: max by (node) (picontroller_problems{severity="critical"}) > 0
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: '{{ or $labels.node "The mesh" }} has a critical problem'
          description: Open the overview, or run pictl problems.
      - alert: PiControllerLastingProblem
        expr: max by (node) (picontroller_problems{severity="warning"}) > 0
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: '{{ or $labels.node "The mesh" }} has had a problem for an hour'
          description: Open the overview, or run pictl problems.

  - name: pi-controller-clusters
    rules:
      - alert: PiControllerClusterDown
        expr: max by (cluster) (picontroller_cluster_state{state=~"unreachable|failed"}) == 1
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: "Cluster {{ $labels.cluster }} is down"
          description: "Run pictl clusters get {{ $labels.cluster }}."
      - alert: PiControllerClusterDegraded
        expr: max by (cluster) (picontroller_cluster_state{state="degraded"}) == 1
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "Cluster {{ $labels.cluster }} is degraded"
          description: "Run pictl clusters get {{ $labels.cluster }}."
      - alert: PiControllerClusterCertificateExpiring
        expr: min by (cluster, node) (picontroller_cluster_certificate_expiry_timestamp_seconds) - time() < 30 * 86400
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: "A K3s certificate of {{ $labels.node }} expires within 30 days"
          description: "It should have been renewed by now. Run pictl clusters get {{ $labels.cluster }}."
      - alert: PiControllerOperationFailed
        expr: time() - max by (kind) (picontroller_operation_last_end_timestamp_seconds{state="failed"}) < 3600
        labels: { severity: warning }
        annotations:
          summary: "An operation {{ $labels.kind }} has failed in the last hour"
          description: Run pictl operations list.
      - alert: PiControllerOperationSlow
        expr: time() - min by (kind, subject) (picontroller_operation_start_timestamp_seconds) > 6 * 3600
        labels: { severity: warning }
        annotations:
          summary: "The operation {{ $labels.kind }} of {{ $labels.subject }} has been running for six hours"
          description: Run pictl operations list.

  - name: pi-controller-pins
    rules:
      - alert: PiControllerEmergencyStop
        expr: picontroller_gpio_emergency_stop == 1
        labels: { severity: critical }
        annotations:
          summary: "An emergency stop holds the outputs of {{ $labels.node }}"
          description: Once it is safe, clear the stop on the page Pins.
      - alert: PiControllerPinFault
        expr: picontroller_gpio_fault == 1
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.pin }} on {{ $labels.node }} has a fault"
          description: Check its wiring, and that no other program uses it.
