// The page of all event types. Each sentence comes from the event's own `describe`, given placeholders for its data.
import { manifests } from "../../packages/catalog/src/manifests.ts";
import { coreManifest } from "../../packages/core/schema/src/manifest/core-manifest.ts";
import type { EventDefinition, EventFormat } from "../../packages/core/schema/src/manifest/events.ts";
import type { Manifest } from "../../packages/core/schema/src/manifest/manifest.ts";
import { CATCH_UP_LIMITS } from "../../packages/core/telemetry/src/catch-up/event-exchange.ts";
import { code, codeList, page, prose, section, table, titleOf } from "./markdown.ts";

const INTRODUCTION = `Every type of event that \`pictl events list\` and the web UI show, and that a rule can react to.

- The **sentence** follows the name of the node that the event is about, as in "kitchen is hot". Words in capitals stand for the event's data,
  and the wording can vary with it. Programs should read the type and the data.
- The **severity** is \`good\`, \`info\`, \`warning\` or \`bad\`.
- The **scope** \`mesh\` means that the event is sent to all nodes. Each node records a \`local\` event for itself, so their logs can differ.
- A node that was off or cut off **fetches the events that it missed** from its neighbours: the newest ${CATCH_UP_LIMITS.total} in equal shares for all nodes, and at most
  ${CATCH_UP_LIMITS.perSource} of one. They fire no rule or alert, and are not streamed. What is still missing is shown as a gap (\`gaps\` in the API).
- An event about a Kubernetes cluster has its id in \`cluster\`, or several ids in \`clusters\`. \`pictl events list --cluster home\` shows those events.
  \`cluster.node.*\` is about the mesh, and \`kubernetes.node.*\` about joining and leaving a cluster.

The [event stream](api.md#the-event-stream) also offers [\`gpio.state.changed\`](api.md#changes-of-pins). It is not logged, so it is not listed here.`;

/** Data that gives an event another severity than the placeholders do. */
const SPECIAL_CASES: Readonly<Record<string, readonly Record<string, string>[]>> = {
  "deployments.state.changed": [{ state: "Available" }, { state: "Degraded" }],
  "gpio.reservation.ended": [{ reason: "released" }],
  "operation.ended": [{ state: "done" }],
};

const TITLES: Readonly<Record<string, string>> = { core: "Security and hardware", roster: "Nodes" };

const format: EventFormat = {
  nodeName: (id) => id,
  celsius: () => "TEMPERATURE",
  duration: () => "DURATION",
  moment: () => "TIME",
  clockError: () => "DURATION behind",
};

export function eventsPage(): string {
  const sections = Object.entries<Manifest>({ core: coreManifest, ...manifests }).map(
    ([name, { events = {} }]) => {
      const rows = Object.entries(events).map(([type, definition]) => rowOf(type, definition));
      const title = TITLES[name] ?? titleOf(name);
      return rows.length === 0
        ? ""
        : section(title, table(["type", "severity", "sentence", "data", "scope"], rows));
    },
  );
  return page("Events", INTRODUCTION, ...sections);
}

function rowOf(type: string, definition: EventDefinition): readonly string[] {
  const fields = Object.entries(definition.data.toJSONSchema().properties ?? {});
  const data = Object.fromEntries(
    fields.map(([name, schema]) => [
      name,
      placeholderOf(name, typeof schema === "object" ? schema.type : undefined),
    ]),
  );
  const { severity, text } = definition.describe(data, format);
  const special = (SPECIAL_CASES[type] ?? []).map((values) => {
    const other = definition.describe({ ...data, ...values }, format).severity;
    return `${other} if ${Object.entries(values)
      .map(([name, value]) => `${code(name)} is ${code(value)}`)
      .join(" and ")}`;
  });
  const scope = definition.isLocal ? "local" : "mesh";
  return [code(type), [severity, ...special].join("; "), prose(text), codeList(Object.keys(data)), scope];
}

function placeholderOf(name: string, type: unknown): unknown {
  if (type === "boolean") return false;
  const word = name === "by" ? "USER" : name.replaceAll(/[A-Z]/g, "-$&").toUpperCase();
  return type === "array" ? [word] : word;
}
