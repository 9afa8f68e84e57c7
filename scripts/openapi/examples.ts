// The calls that most programs need, which docs/reference/api.md lists. In this order, they work on a new node called pi-a.
import type { Example } from "../../packages/edges/http/src/openapi/public-document.ts";

const node = "12D3KooWF3EeswZycLi4MsRDCbqTwXGkqY7CPxsUSngNDHcErsCY";
const at = "2027-05-01T06:00:00.000Z";
const later = "2027-05-01T06:10:00.000Z";
const correlationId = "b138ed0a6b155d54";

const pumpSettings = { kind: "switch", room: "Garden", gpio: 17, maxOnSeconds: 1_800 };
const pump = {
  name: "pump",
  displayName: "pump",
  room: "Garden",
  node,
  nodeName: "pi-a",
  kind: "switch",
  channels: [{ name: "on", type: "binary", unit: "", decimals: 0, min: 0, max: 1 }],
  longestOnSeconds: 1_800,
  settings: pumpSettings,
  state: { status: "ok", values: { on: 0 }, at, reason: { source: "default", text: "nothing has set it" } },
};

const ruleSpec = {
  name: "water",
  when: { type: "time", at: "06:00", timeZone: "UTC" },
  actions: [{ type: "set", device: "pump", value: "on", forSeconds: 600 }],
};
const rule = {
  ...ruleSpec,
  enabled: true,
  onStale: "off",
  defaultOnStale: "off",
  runsOn: node,
  author: "ada",
  updatedAt: at,
  status: "active",
  problem: null,
  activity: null,
  lastFiredAt: null,
  text: "At 06:00 (UTC) every day, switch pump on for 10 minutes.",
};

const job = {
  id: "01MBGMT3QYQFKVPD6DEZ8D1PGW",
  name: "uptime",
  kind: "once",
  state: "waiting",
  reason: null,
  placement: { kind: "anywhere" },
  targets: [],
  schedule: null,
  nextRunAt: null,
  priority: 0,
  submittedBy: "ada",
  submittedAt: at,
  correlationId,
  latestRuns: [],
};
const jobSpec = {
  name: "uptime",
  command: ["uptime"],
  placement: { kind: "anywhere" },
  needs: {},
  service: false,
  priority: 0,
  retries: 0,
  retryDelayMs: 1_000,
  reschedule: true,
  leaseMs: 30_000,
  asRoot: false,
  env: {},
  inputs: [],
  outputs: [],
};

/** Each grant of a pin has another one. */
export const PIN_TOKEN = "1799076250.14";

function current(value: object): object {
  return { status: "current", asOf: at, ageMs: 0, membership: "alive", value, lastValue: value };
}

function reservation(level: string): object {
  return {
    id: "32248acb-01MBGMT3RDT5BVWF8SQ8XGZZYN",
    resource: "GPIO22",
    gpio: 22,
    node,
    nodeName: "pi-a",
    namespace: "default",
    name: "lamp",
    purpose: "",
    mode: { kind: "output", activeLow: false, drive: "push-pull", initial: "low" },
    ttlMs: 600_000,
    onExpire: "input",
    watchdogMs: null,
    priority: 0,
    preemptible: false,
    powerMilliwatts: 0,
    keep: false,
    holder: { userName: "ada", userId: "user-7xq2j5z3jezq4hk6" },
    state: "granted",
    token: PIN_TOKEN,
    requestedAt: at,
    grantedAt: at,
    waitsUntil: null,
    expiresAt: later,
    remainingMs: 600_000,
    position: null,
    desired: null,
    pending: null,
    observed: current({ level, dutyCycle: null, frequencyHz: null, stopped: false, fault: null }),
  };
}

const nodeView = {
  id: node,
  kind: "peer",
  name: "pi-a",
  labels: { room: "shed" },
  createdAt: at,
  updatedAt: at,
  self: true,
  membership: { state: "alive", since: at, incarnation: 0, bootEpoch: 2 },
  lastSeen: at,
  addresses: [`/ip4/192.168.1.20/tcp/4001/p2p/${node}`],
  apiUrls: ["https://192.168.1.20:8080"],
  version: "0.3.0",
  board: null,
  metrics: current({
    time: at,
    uptimeSeconds: 173_024,
    cpuUsage: 0.096,
    load: [0.07, 0.06, 0.06],
    memoryUsedBytes: 1_820_621_824,
    memoryTotalBytes: 4_294_967_296,
    diskUsedBytes: 7_215_545_344,
    diskTotalBytes: 34_359_738_368,
    temperatureCelsius: 45,
    throttling: null,
    network: [{ name: "eth0", receivedBytes: 175_048_698, sentBytes: 23_100_264 }],
    processMemoryBytes: 91_054_720,
  }),
};

const problem = {
  id: "ea2d40f4",
  key: "alerts",
  severity: "info",
  title: "Alerts are not set up",
  text: "Nobody is told when a node goes down or a sensor fails.",
  remedy: "Add an alert channel.",
  page: "alerts",
  manual: "recipes/node-alert",
  since: null,
  nodes: [],
  effects: [],
  dismissed: null,
};

const event = {
  id: "01MBGMT3R1PYM3R3XG0SYF3W0B",
  type: "jobs.job.submitted",
  timestamp: at,
  source: node,
  node,
  correlationId,
  data: { job: job.id, name: "uptime", by: "ada" },
};

const temperatures = { min: [14.4, 14.5], mean: [14.5, 14.6], max: [14.6, 14.8] };

/** By operation id. */
export const examples: Readonly<Record<string, Example>> = {
  devicesCreate: { body: { name: "pump", node: "pi-a", ...pumpSettings }, answer: pump },
  devicesList: { parameters: { room: "Garden" }, answer: { items: [pump] } },
  devicesGet: { parameters: { name: "pump" }, answer: pump },
  devicesPatch: {
    parameters: { name: "pump" },
    body: { displayName: "Well pump" },
    answer: { ...pump, displayName: "Well pump", settings: { ...pumpSettings, displayName: "Well pump" } },
  },
  devicesSet: {
    parameters: { name: "pump" },
    body: { value: "on", forSeconds: 600 },
    answer: { status: "ok", values: { on: 1 }, at, changedBy: { type: "user", name: "ada" }, until: later },
  },
  // These two need a sensor whose source is the API.
  devicesReport: {
    parameters: { name: "pond" },
    body: { values: { temperature: 14.5 } },
    answer: { status: "ok", values: { temperature: 14.5 }, at },
  },
  historyDevice: {
    parameters: { name: "pond", range: "day" },
    answer: {
      node,
      since: at,
      until: later,
      stepSeconds: 300,
      timeZone: "UTC",
      channels: [{ name: "temperature", type: "gauge", unit: "°C", decimals: 2, ...temperatures }],
    },
  },
  devicesWatch: { parameters: { name: "pump" } },
  rulesCreate: { body: ruleSpec, answer: rule },
  rulesList: { parameters: { device: "pump" }, answer: { items: [rule] } },
  rulesGet: { parameters: { name: "water" }, answer: rule },
  rulesPatch: {
    parameters: { name: "water" },
    body: { enabled: false },
    answer: { ...rule, enabled: false, status: "disabled" },
  },
  nodesList: { answer: { items: [nodeView], total: 1, nextCursor: null } },
  problemsList: { answer: { items: [problem] } },
  jobsSubmit: { body: { name: "uptime", command: ["uptime"] }, answer: job },
  jobsGet: {
    parameters: { id: "uptime" },
    answer: { ...job, spec: jobSpec, secretNames: [], unreachable: [] },
  },
  eventsList: { parameters: { limit: 1 }, answer: { items: [event], nextCursor: "43" } },
  pinsReserve: {
    body: { node: "pi-a", resource: "GPIO22", name: "lamp", mode: { kind: "output" }, ttlMs: 600_000 },
    answer: reservation("low"),
  },
  pinsWrite: {
    parameters: { id: "lamp" },
    body: { token: PIN_TOKEN, value: { level: "high" } },
    answer: reservation("high"),
  },
  pinsRelease: { parameters: { id: "lamp", token: PIN_TOKEN } },
};
