// How to reach the limits that the manual states, on a real mesh. Requests go to one node, and concern another where they can.
import { randomUUID } from "node:crypto";
import { truncateSync } from "node:fs";
import { MAX_ACTIONS, type Rule, specOf } from "@pi-controller/rules/contract";

type Fields = Readonly<Record<string, unknown>>;

export interface TrialMesh {
  /** The id of the node that does not take the requests. */
  readonly node: string;
  readonly password: string;
  /** Calls a procedure over HTTP. */
  readonly call: (procedure: string, input?: Fields) => Promise<unknown>;
  /** Calls a procedure in the way that is on trial: over HTTP, or with pictl. */
  readonly send: (procedure: string, input: Fields) => Promise<unknown>;
  /** Posts a body as it is, to a path below /api/v2. @throws Error with the refusal */
  readonly post: (path: string, body: string) => Promise<void>;
  /** A URL of the test's own for alerts. */
  readonly receiverUrl: string;
  /** @returns its output @throws Error with its messages, unless it exits with 0 */
  readonly pictl: (...words: string[]) => Promise<string>;
  /** Writes a temporary file. @returns its path */
  readonly file: (name: string, content: string) => string;
  /** Whether pictl is on trial. */
  readonly usesPictl: boolean;
}

/** Makes something of that size, in bytes, seconds or items. @throws the refusal */
export type Trial = (mesh: TrialMesh, size: number) => Promise<unknown>;

export function times<Item>(length: number, item: (index: number) => Item): Item[] {
  return Array.from({ length }, (_, index) => item(index));
}

const entries = (count: number, value: unknown): Fields =>
  Object.fromEntries(times(count, (index) => [`k${index}`, value]));
/** Each character takes three bytes. */
const wide = (length: number): string => "語".repeat(length);
const padded = (yaml: string, length: number, filler = '# "A" comment\n'): string =>
  `${yaml}\n`.padEnd(length, filler);

let reserved = 0;
let made = 0;
/** A new name of the greatest length. */
const newName = (length = 63): string => `n${++made}`.padEnd(length, "x");

async function addDevice({ node, send }: TrialMesh, settings: Fields): Promise<string> {
  const name = newName();
  await send("devices.create", { name, node, displayName: wide(64), room: wide(64), ...settings });
  return name;
}

const VIRTUAL = { kind: "switch", virtual: true };
const ALERT = { title: wide(120), text: wide(500) };
const NIGHTLY = { type: "time", at: "03:00", timeZone: "UTC" };
const YEARLY = { schedule: { cron: "0 0 29 2 *" }, paused: true };

async function addSwitches(mesh: TrialMesh, count: number): Promise<string[]> {
  const names: string[] = [];
  while (names.length < count) names.push(await addDevice({ ...mesh, send: mesh.call }, VIRTUAL));
  return names;
}

/** Also reads the rule back in each way, since texts about a large rule have limits too. */
async function addRule({ call, node, send }: TrialMesh, rule: Fields): Promise<Rule> {
  const name = newName();
  await send("rules.create", { name, node, displayName: wide(64), ...rule });
  await call("rules.explain", { name });
  const saved = (await call("rules.get", { name })) as Rule;
  if (saved.status !== "active") throw new Error(`The rule is ${saved.status}`);
  return saved;
}

/** A rule of `count` alerts, whose texts have `characters` together. */
function alerting(count: number, characters: number): Fields {
  const text = (index: number): string => wide(Math.floor((characters + index) / count));
  return {
    when: NIGHTLY,
    actions: times(count, (index) => ({ type: "alert", ...ALERT, text: text(index) })),
  };
}

/**
 * Adds items until the list has `size` of them. Only the last is added in the way that is on trial.
 *
 * @param addEarlier a cheaper way to add the others
 */
function filling(list: string, add: (mesh: TrialMesh) => Promise<unknown>, addEarlier = add): Trial {
  return async (mesh, size) => {
    const { items } = (await mesh.call(list)) as { items: readonly Fields[] };
    const added = items.filter(({ builtIn, updatedBy }) => builtIn !== true && updatedBy !== null);
    for (let count = added.length; count < size; count++)
      await (count + 1 === size ? add(mesh) : addEarlier({ ...mesh, send: mesh.call }));
  };
}

const submit = ({ call }: TrialMesh, job: Fields) =>
  call("jobs.submit", { name: newName(), script: "true", ...YEARLY, ...job });

/** Plans an app whose files have these sizes. The node needs no Docker to receive them. */
async function planApp({ call, node }: TrialMesh, sizes: readonly number[]): Promise<void> {
  const files = sizes.map((bytes, index) => ({
    path: index === 0 ? "compose.yaml" : newName(200),
    content: btoa(padded("services: {}", bytes)),
  }));
  await call("apps.plan", { name: "large", node, files });
}

const scheduled = (): string[] => ["--name", newName(), "--schedule", YEARLY.schedule.cron];

/** Applies a cluster template whose manifests have these sizes. */
function applyTemplate({ file, pictl }: TrialMesh, name: string, sizes: readonly number[]): Promise<string> {
  const manifests = sizes.map((bytes, index) => {
    const head = `apiVersion: v1\nkind: ConfigMap\nmetadata: { name: m${index} }\ndata:\n  text: |`;
    return file(`m${index}.yaml`, `${padded(head, bytes - 1, '    "A" line of text\n')}\n`);
  });
  return pictl("clusters", "templates", "apply", file("template.yaml", JSON.stringify({ name, manifests })));
}

/** Adds reservations of a few pins until the node has `count`, each in a namespace of its own. */
async function reserve({ call, node }: TrialMesh, count: number, pins: number): Promise<void> {
  for (; reserved < count; reserved++) {
    const resource = pins === 1 ? "GPIO4" : `GPIO${19 + (reserved % pins)}`;
    await call("pins.reserve", {
      node,
      resource,
      namespace: newName(),
      mode: { kind: "input" },
      ttlMs: 3_600_000,
      waitMs: 3_600_000,
    });
  }
}

/** By the limit's row in docs/reference/limits.md. */
export const TRIALS: Readonly<Record<string, Trial>> = {
  "A node's name": ({ node, send }, size) => send("nodes.update", { id: node, name: "n".repeat(size) }),
  "Labels of a node": ({ node, send }, size) => {
    const labels = times(size, (index) => [`${"p".repeat(253)}/${`k${index}`.padEnd(63, "x")}`, newName()]);
    return send("nodes.update", { id: node, labels: Object.fromEntries(labels) });
  },
  "A job file or configuration file": ({ file, node, pictl }, size) =>
    pictl("nodes", "update", node, "--file", file("node.yaml", padded("displayName: Shed", size))),
  "A timed command, or an output's time limit": async (mesh, size) => {
    const name = await addDevice(mesh, { kind: "switch", gpio: 17, maxOnSeconds: size });
    await mesh.send("devices.set", { name, value: "on", forSeconds: size });
    await mesh.call("devices.delete", { name });
  },
  "Lifting a block": async (mesh, size) => {
    const [device, name] = await addSwitches(mesh, 2);
    await addRule(mesh, { while: { device, is: "off" }, block: [name] });
    await mesh.send("devices.lift", { name, forSeconds: size });
  },
  "Channels of a sensor": async (mesh, size) => {
    const names = times(size, () => newName(32));
    const each = (value: unknown) => Object.fromEntries(names.map((channel) => [channel, value]));
    const channels = each({ displayName: wide(64), unit: wide(12) });
    const name = await addDevice(mesh, { kind: "sensor", source: "api", channels });
    await mesh.send("devices.report", { name, values: each(1) });
    await mesh.call("history.device", { name });
  },
  "One rule, as JSON": async (mesh, size) => {
    const { length } = JSON.stringify(specOf(await addRule(mesh, alerting(MAX_ACTIONS, 1_000))));
    await addRule(mesh, alerting(MAX_ACTIONS, 1_000 + size - length));
  },
  "Actions of a rule": (mesh, size) => addRule(mesh, alerting(size, 15_000)),
  "Parts of a rule's condition, counting each all, any and not": async (mesh, size) => {
    const [output, ...inputs] = await addSwitches(mesh, 4);
    const all = times(size - 1, (index) => ({ device: inputs[index % inputs.length], is: "off" }));
    await addRule(mesh, { while: { all }, block: [output], alert: ALERT });
  },
  "A duration in a rule": async (mesh, size) => {
    const [input, device] = await addSwitches(mesh, 2);
    const when = { type: "change", device: input, to: "on", forSeconds: size };
    await addRule(mesh, { when, actions: [{ type: "set", device, value: "on", forSeconds: size }] });
  },
  "Points in the answer to a query; exports have no limit": ({ call, node }, size) => {
    const untilMs = Date.now() - (Date.now() % 3_600_000);
    const [since, until] = [untilMs - size * 3_600_000, untilMs].map((ms) => new Date(ms).toISOString());
    return call("history.node", { node, since, until, step: "1h" });
  },
  "A job's definition, with its script and variables": async (mesh, size) => {
    const job = (length: number) => ({
      script: padded("true", 32_768),
      command: ["a".repeat(5_000)],
      env: { FILL: "a".repeat(length) },
    });
    const name = newName();
    await submit(mesh, { name, ...job(0) });
    const { spec } = (await mesh.call("jobs.get", { id: name })) as Fields;
    await submit(mesh, job(size - JSON.stringify(spec).length));
  },
  "Secrets of a job": (mesh, size) => submit(mesh, { secrets: entries(size, "secret") }),
  "All secrets of a job together, with their names, as JSON": (mesh, size) =>
    submit(mesh, { script: padded("true", 32_768), secrets: { A: "s".repeat(size - '{"A":""}'.length) } }),
  "A lease": ({ send }, size) => send("locks.acquire", { name: newName(128), ttlMs: size * 1_000 }),
  "Overrides of a flag": ({ call }, size) => {
    const overrides = times(size, (index) => ({ labels: `room=r${index}`, value: true }));
    return call("flags.set", { name: newName(100), value: false, overrides });
  },
  "A flag with its description and overrides, as JSON": ({ call }, size) => {
    const flag = { type: "string", value: "", description: "", overrides: [] };
    return call("flags.set", {
      ...flag,
      name: newName(),
      value: "a".repeat(size - JSON.stringify(flag).length),
    });
  },
  "An app file": ({ call, file, pictl, usesPictl }, size) => {
    const source = padded("name: hello\nimage: hello:1.0\nport: 8080", size, `# ${wide(60)}\n`);
    return usesPictl
      ? pictl("apps", "packages", "apply", file("app.yaml", source))
      : call("packages.apply", { source });
  },
  "Functions of a package": ({ call }, size) => {
    const functions = times(size, (index) => ({
      key: `f${index}`,
      provision_config: { container_image: "hello:1.0" },
    }));
    const bindings = functions.map(({ key }) => ({ name: key, function_key: key }));
    const classes = [{ key: "Shop", function_bindings: bindings }];
    return call("packages.apply", { source: JSON.stringify({ name: "shop", functions, classes }) });
  },
  "A request's body, except for the following, uploads, restores, cluster templates and calls to apps": (
    { post },
    size,
  ) => post("alerts", '{"title":"Hello"}'.padEnd(size)),
  "A request's body with a job, a rule, an app or a command for an app": ({ post }, size) =>
    post("jobs/plan", '{"script":"true"}'.padEnd(size)),
  "A sensor's report": async (mesh, size) => {
    const name = await addDevice(mesh, { kind: "sensor", source: "api" });
    const fields = times(size / 8, (index) => `&f${index}=1.0`).join("");
    await mesh.post(`devices/${name}/readings`, `value=1${fields}`.slice(0, size));
  },
  Channels: filling("alerts.channels", ({ receiverUrl, send }) =>
    send("alerts.create-channel", { name: newName(32), kind: "webhook", url: receiverUrl, paused: true }),
  ),
  "An alert's title": ({ send }, size) => send("alerts.send", { title: wide(size), text: wide(1_000) }),
  "An alert's text": ({ send }, size) => send("alerts.send", { title: wide(200), text: wide(size) }),
  "The wait of one request for a lock": ({ send }, size) =>
    send("locks.acquire", { name: newName(), ttlMs: 1_000, waitMs: size * 1_000 }),
  "A job's script; [fewer](jobs.md#limits) if it is full of quotes or of characters outside ASCII": (
    { file, pictl },
    size,
  ) =>
    pictl(
      "run",
      ...scheduled(),
      "--script",
      file("script.sh", padded("true", size, 'echo "$A" >> "$LOG_FILE"\n')),
    ),
  "Input files of a job, and separately its output files": ({ file, pictl }, size) => {
    const flags = times(size, () => [
      "--input-file",
      file(newName(128), newName()),
      "--output-file",
      newName(128),
    ]);
    return pictl("run", ...scheduled(), ...flags.flat(), "--", "true");
  },
  "Replicas of a function": ({ call }, size) =>
    call("packages.apply", { source: `name: many\nimage: hello:1.0\nport: 8080\nmax_replicas: ${size}` }),
  "Deployments in one file": ({ call }, size) => {
    const functions = [{ key: "f", provision_config: { container_image: "hello:1.0" } }];
    const classes = [{ key: "Shop", function_bindings: [{ name: "f", function_key: "f" }] }];
    const deployments = times(size, (index) => ({ key: `shop-${index}`, class_key: "Shop" }));
    return call("packages.apply", {
      source: JSON.stringify({ name: "chain", functions, classes, deployments }),
    });
  },
  "Manifests of a cluster template": (mesh, size) =>
    applyTemplate(
      mesh,
      "large",
      times(size, () => 200),
    ),
  "Files of a Compose app": (mesh, size) =>
    planApp(
      mesh,
      times(size, () => 2_000),
    ),
  "One file of a Compose app": (mesh, size) => planApp(mesh, [size]),
  "All files of a Compose app together": (mesh, size) =>
    planApp(mesh, [size - 63 * 2_000, ...times(63, () => 2_000)]),
};

/** These take up to a minute each, and most leave no room for further items. */
export const SLOW_TRIALS: Readonly<Record<string, Trial>> = {
  "A home file": ({ file, pictl }, size) =>
    pictl("apply", "--dry-run", file("home.yaml", padded("devices: []", size))),
  "An input or output file": ({ file, pictl }, size) => {
    const path = file("input.bin", "");
    truncateSync(path, size);
    return pictl("jobs", "files", "upload", path);
  },
  // These three come early, because each item makes the nodes check the author of every rule, flag and template.
  "API tokens of a user": filling("api-tokens.list", ({ password, send }) =>
    send("api-tokens.create", { name: newName(), expiresInDays: 1, password }),
  ),
  "Custom roles": filling("roles.list", ({ password, send }) =>
    send("roles.put", { name: newName(), rules: [{ verbs: ["get"], resources: ["nodes"] }], password }),
  ),
  Users: filling(
    "users.list",
    ({ password, send }) =>
      send("users.create", { name: newName(32), roles: ["monitor"], newPassword: randomUUID(), password }),
    // An invited user has no password yet, whose hash is slow by design.
    ({ password, send }) => send("users.invite", { displayName: newName(32), roles: ["monitor"], password }),
  ),
  "All manifests of a cluster template together": (mesh, size) =>
    applyTemplate(mesh, "large", [size - 7 * 2 ** 19, ...times(7, () => 2 ** 19)]),
  "Cluster templates": filling("cluster-templates.list", (mesh) => applyTemplate(mesh, newName(20), [200])),
  "Reservations waiting for one pin, shared likewise": (mesh, size) => reserve(mesh, size + 1, 1),
  "Reservations on a node, granted or waiting; a namespace gets half of the places that others leave": (
    mesh,
    size,
  ) => reserve(mesh, size, 8),
  "Devices on a node": filling("devices.list", (mesh) => addDevice(mesh, VIRTUAL)),
  "Rules on a node": filling("rules.list", ({ node, send }) =>
    send("rules.create", {
      name: newName(),
      node,
      when: NIGHTLY,
      actions: [{ type: "alert", title: "Hello" }],
    }),
  ),
  "Schedules and services": filling("jobs.list", (mesh) => submit(mesh, {})),
  Flags: filling("flags.list", ({ call }) =>
    call("flags.set", { name: newName(), value: "a".repeat(4_000) }),
  ),
  Views: filling("views.list", ({ call }) => call("views.set", { name: newName(), items: [] })),
  "Locks held at once": filling("locks.list", ({ send }) =>
    send("locks.acquire", { name: newName(128), holder: wide(100), ttlMs: 300_000 }),
  ),
};
