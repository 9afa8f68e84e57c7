import { useSession } from "../session/session-context.ts";
import "./firewall.css";
import type { Client } from "@pi-controller/client";
import {
  confirmFirewall,
  type FirewallPreview,
  type FirewallResult,
  type NodeFirewall,
  previewFirewall,
  tryFirewall,
} from "@pi-controller/firewall/contract";
import { MeshError } from "@pi-controller/schema";
import { useState } from "preact/hooks";
import { useClient } from "../context.ts";
import { Checkbox, Field } from "../forms/fields.tsx";
import { type DialogCallbacks, FormDialog } from "../forms/form.tsx";
import { browserClock } from "../time/page-clock.ts";

const WITHIN_SECONDS = 60;
/** A change reloads systemd, which takes many seconds on a slow Pi. */
export const CHANGE_TIMEOUT_MS = 30_000;

interface Properties extends DialogCallbacks {
  /** The form's initial values. */
  readonly settings: NodeFirewall["settings"];
  /** The nodes whose rules are previewed. */
  readonly nodes: readonly NodeFirewall[];
  /** Applies the change to all nodes that are online when it is submitted. */
  readonly everywhere: boolean;
}

/** Lets the user choose open ports, preview the rules, and try them. They are kept only if this page can still connect. */
export function FirewallDialog({ settings: before, nodes, everywhere, onDone, onClose }: Properties) {
  const client = useClient();
  const names = useSession().names.value;
  const nameOf = ({ id, name }: NodeFirewall) => names.get(id) ?? name;
  const [portsText, setPortsText] = useState(before?.ports.join(", ") ?? "");
  const [nodePorts, setNodePorts] = useState(before?.nodePorts ?? false);
  const [previews, setPreviews] = useState<readonly NamedPreview[] | null>(null);
  const settings = { ports: portsText.split(/[\s,]+/).filter((port) => port !== ""), nodePorts };
  const show = async () => {
    const asked = nodes.map(async (node) => {
      return { name: nameOf(node), ...(await client.call(previewFirewall, { id: node.id, ...settings })) };
    });
    setPreviews(await Promise.all(asked));
  };
  const turnOn = async () => {
    const tried = await client.call(
      tryFirewall,
      {
        nodes: everywhere ? undefined : nodes.map(({ id }) => id),
        ...settings,
        withinSeconds: WITHIN_SECONDS,
      },
      { timeoutMs: CHANGE_TIMEOUT_MS },
    );
    const trying = tried.items.filter(({ state }) => state === "trying").map(({ id }) => id);
    if (trying.length === 0) throw problemOf(tried.items);
    // Names the nodes by id, because a node that its rules have cut off would no longer count as online.
    const confirmed = await confirmWhileReachable(client, trying, WITHIN_SECONDS * 1_000);
    onDone();
    if (confirmed === undefined) throw new MeshError("UNAVAILABLE", LOCKED_OUT);
    const results = [...tried.items.filter(({ id }) => !trying.includes(id)), ...confirmed];
    if (results.some(({ problem }) => problem !== null)) throw problemOf(results);
    onClose();
  };
  return (
    <FormDialog
      title={everywhere ? "Firewall for all nodes" : `Firewall for ${nodes.map(nameOf).join(", ")}`}
      manual="guides/firewall"
      action={previews === null ? "Preview rules" : "Turn on"}
      busyText={previews === null ? "Loading…" : "Checking that this page still has access…"}
      wide
      onSubmit={previews === null ? show : turnOn}
      onClose={onClose}
    >
      <p>
        Only the ports that the {everywhere ? "nodes use" : "node uses"} stay open. If the rules lock this
        page out, they are rolled back within a minute.
      </p>
      <Field
        label="Additional open ports"
        hint="Separated by commas, such as 443/tcp, 6000-6010/udp"
        value={portsText}
        onInput={(text) => {
          setPortsText(text);
          setPreviews(null);
        }}
        name="ports"
      />
      <Checkbox
        value={nodePorts}
        onChange={(checked) => {
          setNodePorts(checked);
          setPreviews(null);
        }}
      >
        Open Kubernetes NodePorts to everyone
      </Checkbox>
      {previews?.map((preview) => (
        <Preview key={preview.name} {...preview} />
      ))}
    </FormDialog>
  );
}

const LOCKED_OUT = "The rules locked this page out, so they were rolled back";

/** Combines the problems of all nodes into one error. */
export function problemOf(results: readonly FirewallResult[]): MeshError {
  const problems = results.flatMap(({ name, problem }) => (problem === null ? [] : [`${name}: ${problem}`]));
  return new MeshError("FAILED_PRECONDITION", problems.join("; ") || LOCKED_OUT);
}

interface NamedPreview extends FirewallPreview {
  /** The node's name. */
  readonly name: string;
}

function Preview({ closes, name, openings, rules }: NamedPreview) {
  return (
    <div class="stack" role="status">
      {closes.length === 0 ? (
        <p>No running service on {name} will be blocked.</p>
      ) : (
        <p class="warning">
          Will be blocked on {name}:{" "}
          {closes
            .map(({ port, program, protocol }) => `${port}/${protocol} (${program ?? "unknown"})`)
            .join(", ")}
        </p>
      )}
      <ul class="bullets">
        {openings.map(({ from, ports, protocol, what }) => (
          <li key={`${what} ${protocol} ${ports?.join()} ${from?.join()}`}>
            {what}: {ports === null ? protocol : `${[...new Set(ports)].join("-")}/${protocol}`}
            {from !== null && `, from ${from.join(", ")}`}
          </li>
        ))}
      </ul>
      <details>
        <summary>Rules for {name}</summary>
        <pre class="firewall-rules">{rules}</pre>
      </details>
    </div>
  );
}

const EVERY_MS = 1_000;
/** A firewall drops packets silently, so a page that is locked out only notices by waiting. */
const RESPONSE_TIMEOUT_MS = 4_000;

/**
 * Keeps confirming the rules until no node is still trying them. Each attempt uses a new connection, because the node
 * closes the existing ones.
 *
 * @param nodes node ids
 * @returns each node's result; undefined if this page was locked out, in which case the nodes have rolled back
 */
async function confirmWhileReachable(
  client: Pick<Client, "call">,
  nodes: string[],
  withinMs: number,
): Promise<readonly FirewallResult[] | undefined> {
  const endMs = browserClock.monotonic() + withinMs;
  let last: readonly FirewallResult[] | undefined;
  while (browserClock.monotonic() < endMs) {
    try {
      const { items } = await client.call(confirmFirewall, { nodes }, { timeoutMs: RESPONSE_TIMEOUT_MS });
      last = items;
      if (items.every(({ state }) => state !== "trying")) return items;
    } catch (error) {
      const isUnreachable =
        error instanceof MeshError && ["UNAVAILABLE", "DEADLINE_EXCEEDED"].includes(error.code);
      if (!isUnreachable) throw error;
    }
    await new Promise((resolve) => setTimeout(resolve, EVERY_MS));
  }
  return last;
}

/** The initial settings for changing several nodes at once. They keep every port that is open on any of them. */
export function settingsOfAll(items: readonly Pick<NodeFirewall, "settings">[]): NodeFirewall["settings"] {
  const settings = items.flatMap((item) => item.settings ?? []);
  if (settings.length === 0) return null;
  return {
    ports: [...new Set(settings.flatMap(({ ports }) => ports))],
    nodePorts: settings.some(({ nodePorts }) => nodePorts),
  };
}
