// The Grafana dashboard. It is generated, because its JSON repeats the same settings and positions for every panel.

interface Panel {
  readonly title: string;
  readonly type: "stat" | "timeseries" | "state-timeline";
  /** PromQL. It aggregates `instance` away, so that a line goes on when another node reports it. */
  readonly query: string;
  readonly legend?: string;
  /** Grafana's field options, such as the unit. */
  readonly field?: object;
}

interface Row {
  readonly title: string;
  /** Each line's panels share the width. */
  readonly lines: readonly (readonly Panel[])[];
}

const GRID_COLUMNS = 24;
const DATASOURCE = { type: "prometheus", uid: "$datasource" };
/** Selects the nodes that the user has chosen. */
const CHOSEN = 'node=~"$node"';
const RATIO = { unit: "percentunit", min: 0, max: 1 };

/** A number that turns from `atZero` to `color` at one. */
function count(title: string, query: string, color: string, atZero = "green"): Panel {
  const steps = [
    { color: atZero, value: null },
    { color, value: 1 },
  ];
  return { title, type: "stat", query, field: { decimals: 0, thresholds: { mode: "absolute", steps } } };
}

function chart(title: string, query: string, legend: string, field: object = {}): Panel {
  return { title, type: "timeseries", query, legend, field };
}

/** @param states the text and colour for the values 0, 1 and so on */
function timeline(
  title: string,
  query: string,
  legend: string,
  states: readonly (readonly [text: string, color: string])[],
): Panel {
  const options = Object.fromEntries(states.map(([text, color], index) => [index, { text, color, index }]));
  // With colours by thresholds, Grafana would merge the values into the thresholds' ranges.
  const field = { color: { mode: "fixed", fixedColor: "gray" }, mappings: [{ type: "value", options }] };
  return { title, type: "state-timeline", query, legend, field };
}

/** Shows a metric that has a series for each state as one band. @param colors by state, from the best to the worst */
function stateTimeline(
  { title, metric, labels }: { title: string; metric: string; labels: readonly string[] },
  colors: Readonly<Record<string, string>>,
): Panel {
  const states = Object.entries(colors);
  const numbered = states.map(([state], index) => `(${metric}{state="${state}"} == 1) * ${index}`);
  const query = `max by (${labels.join(", ")}) (${numbered.join(" or ")})`;
  return timeline(title, query, labels.map((label) => `{{${label}}}`).join(" "), states);
}

const ofNode = (metric: string): string => `max by (node) (${metric}{${CHOSEN}})`;
const ofPin = (metric: string): string => `max by (node, pin, name) (${metric}{${CHOSEN}})`;
const problems = (severity: string): string =>
  `sum(max by (node) (picontroller_problems{severity="${severity}"}))`;

const overview: Row = {
  title: "Overview",
  lines: [
    [
      count("Nodes up", 'sum(up{job="pi-controller"})', "green", "red"),
      count("Nodes down", 'sum(1 - up{job="pi-controller"})', "red"),
      count("Critical problems", problems("critical"), "red"),
      count("Warnings", problems("warning"), "orange"),
      count(
        "Running operations",
        'sum(max by (state) (picontroller_operations{state=~"running|undoing"}))',
        "blue",
      ),
      count("Nodes in emergency stop", "sum(picontroller_gpio_emergency_stop)", "red"),
    ],
    [
      stateTimeline(
        { title: "Nodes in the mesh", metric: "picontroller_node_membership", labels: ["node"] },
        { alive: "green", suspect: "yellow", unknown: "gray", left: "orange", dead: "red" },
      ),
      chart(
        "Problems",
        "sum by (severity) (max by (node, severity) (picontroller_problems))",
        "{{severity}}",
        {
          min: 0,
          decimals: 0,
        },
      ),
    ],
  ],
};

const nodes: Row = {
  title: "Nodes",
  lines: [
    [
      chart("CPU", ofNode("picontroller_node_cpu_usage_ratio"), "{{node}}", RATIO),
      chart(
        "Memory",
        `${ofNode("picontroller_node_memory_used_bytes")} / ${ofNode("picontroller_node_memory_total_bytes")}`,
        "{{node}}",
        RATIO,
      ),
      chart("Temperature", ofNode("picontroller_node_temperature_celsius"), "{{node}}", { unit: "celsius" }),
    ],
    [
      chart(
        "Disk",
        `${ofNode("picontroller_node_disk_used_bytes")} / ${ofNode("picontroller_node_disk_total_bytes")}`,
        "{{node}}",
        RATIO,
      ),
      chart(
        "Network",
        `sum by (node, direction) (rate(picontroller_node_network_bytes_total{${CHOSEN}, interface!~"lo|veth.*|cni.*|flannel.*|docker.*|br-.*"}[$__rate_interval]))`,
        "{{node}} {{direction}}",
        { unit: "Bps" },
      ),
      timeline(
        "Power supply",
        `max by (node) (picontroller_node_throttling{${CHOSEN}, flag="underVoltage"})`,
        "{{node}}",
        [
          ["good", "green"],
          ["voltage too low", "red"],
        ],
      ),
    ],
  ],
};

const clusters: Row = {
  title: "Clusters and operations",
  lines: [
    [
      stateTimeline(
        { title: "Clusters", metric: "picontroller_cluster_state", labels: ["cluster"] },
        {
          ready: "green",
          creating: "blue",
          changing: "blue",
          deleting: "blue",
          degraded: "orange",
          unreachable: "red",
          failed: "red",
        },
      ),
      stateTimeline(
        {
          title: "Nodes in clusters",
          metric: "picontroller_cluster_node_state",
          labels: ["cluster", "node"],
        },
        {
          ready: "green",
          joining: "blue",
          leaving: "blue",
          cordoned: "yellow",
          unknown: "gray",
          "not-ready": "red",
        },
      ),
      chart(
        "Progress of operations",
        "max by (kind, subject) (picontroller_operation_progress_ratio)",
        "{{kind}} {{subject}}",
        RATIO,
      ),
    ],
  ],
};

const pins: Row = {
  title: "Pins and devices",
  lines: [
    [
      timeline("Pin levels", ofPin("picontroller_gpio_level"), "{{node}} {{pin}} {{name}}", [
        ["low", "gray"],
        ["high", "green"],
      ]),
      chart("PWM duty cycles", ofPin("picontroller_gpio_pwm_duty_ratio"), "{{node}} {{pin}} {{name}}", RATIO),
    ],
    [
      chart(
        "Reservations",
        `max by (node, state) (picontroller_gpio_reservations{${CHOSEN}})`,
        "{{node}} {{state}}",
        { min: 0, decimals: 0 },
      ),
      chart(
        "Device values",
        `max by (device, channel, unit) (picontroller_device_value{${CHOSEN}})`,
        "{{device}} {{channel}} {{unit}}",
      ),
    ],
  ],
};

const api: Row = {
  title: "API",
  lines: [
    [
      chart(
        "Requests",
        `sum by (node, status) (rate(picontroller_http_requests_total{${CHOSEN}}[$__rate_interval]))`,
        "{{node}} {{status}}",
        { unit: "reqps" },
      ),
      chart(
        "Response time, 95th percentile",
        `histogram_quantile(0.95, sum by (node, le) (rate(picontroller_http_request_duration_seconds_bucket{${CHOSEN}}[$__rate_interval])))`,
        "{{node}}",
        { unit: "s" },
      ),
      chart("Memory of the peer", ofNode("process_resident_memory_bytes"), "{{node}}", { unit: "bytes" }),
    ],
  ],
};

const OPTIONS: Readonly<Record<Panel["type"], object>> = {
  stat: { colorMode: "value", graphMode: "none", reduceOptions: { calcs: ["lastNotNull"] } },
  timeseries: {
    legend: { showLegend: true, displayMode: "list", placement: "bottom" },
    tooltip: { mode: "multi" },
  },
  "state-timeline": { mergeValues: true, showValue: "auto", legend: { showLegend: false } },
};

function panelJson({ field, legend = "", query, title, type }: Panel): object {
  const isInstant = type === "stat";
  const target = { refId: "A", expr: query, legendFormat: legend, instant: isInstant, range: !isInstant };
  return {
    type,
    title,
    datasource: DATASOURCE,
    targets: [{ datasource: DATASOURCE, ...target }],
    fieldConfig: { defaults: field, overrides: [] },
    options: OPTIONS[type],
  };
}

function layOut(rows: readonly Row[]): object[] {
  const placed: object[] = [];
  let y = 0;
  for (const { lines, title } of rows) {
    placed.push({
      type: "row",
      title,
      collapsed: false,
      panels: [],
      gridPos: { x: 0, y, w: GRID_COLUMNS, h: 1 },
    });
    y += 1;
    for (const line of lines) {
      const w = GRID_COLUMNS / line.length;
      const h = line[0]?.type === "stat" ? 4 : 8;
      for (const [index, panel] of line.entries())
        placed.push({ ...panelJson(panel), gridPos: { x: index * w, y, w, h } });
      y += h;
    }
  }
  return placed.map((panel, index) => ({ id: index + 1, ...panel }));
}

export function dashboardFile(): string {
  const variables = [
    { name: "datasource", label: "Data source", type: "datasource", query: "prometheus", refresh: 1 },
    {
      name: "node",
      label: "Node",
      type: "query",
      datasource: DATASOURCE,
      query: "label_values(picontroller_node_info, node)",
      // Again when the time range changes, and sorted by name.
      refresh: 2,
      sort: 1,
      multi: true,
      includeAll: true,
      allValue: ".+",
      current: { text: "All", value: "$__all" },
    },
  ];
  const dashboard = {
    uid: "pi-controller",
    title: "Pi-Controller",
    tags: ["pi-controller"],
    schemaVersion: 39,
    editable: true,
    graphTooltip: 1,
    refresh: "1m",
    time: { from: "now-6h", to: "now" },
    templating: { list: variables },
    panels: layOut([overview, nodes, clusters, pins, api]),
  };
  return `${JSON.stringify(dashboard, null, 2)}\n`;
}
