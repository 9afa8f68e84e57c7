import { listClusters } from "@pi-controller/clusters/contract";
import { diskNames, type NodeView } from "@pi-controller/schema";
import { StateBadge } from "../components/badges.tsx";
import { Button } from "../components/button.tsx";
import { shortModel } from "../format/names.ts";
import { formatBytes } from "../format/quantity.ts";
import { toggledIn } from "../forms/fields.tsx";
import { useLoaded, useNodes } from "../session/session-context.ts";

interface Properties {
  /** A cluster whose nodes may also be chosen, because it will be removed from them. */
  readonly cluster?: string;
  readonly chosen: readonly string[];
  readonly onChange: (chosen: readonly string[]) => void;
}

/** A list of nodes to choose for a cluster. Unavailable nodes show the reason. */
export function NodeChoice({ chosen, cluster, onChange }: Properties) {
  const clusters = useLoaded((client, call) => client.call(listClusters, {}, call));
  /** The cluster that each node already belongs to. */
  const taken = new Map(
    (clusters.value?.items ?? [])
      .filter(({ id }) => id !== cluster)
      .flatMap(({ id, nodes: members }) => members.map(({ node }) => [node, id] as const)),
  );
  const nodes = useNodes()
    .filter(({ kind }) => kind === "peer")
    .toSorted((left, right) => left.name.localeCompare(right.name));
  const free = nodes.filter((node) => refusalOf(node, taken) === null).map(({ id }) => id);
  return (
    <fieldset class="node-choice" disabled={clusters.value === null && clusters.error === null}>
      <legend>Nodes</legend>
      {free.length > 1 && (
        <Button
          text={free.length === chosen.length ? "Clear selection" : `Select all ${free.length}`}
          look="inline"
          onClick={() => onChange(free.length === chosen.length ? [] : free)}
        />
      )}
      {nodes.map((node) => {
        const refusal = refusalOf(node, taken);
        return (
          <label key={node.id} class="choice choice-line">
            <input
              type="checkbox"
              checked={chosen.includes(node.id)}
              disabled={refusal !== null && !chosen.includes(node.id)}
              onChange={() => onChange(toggledIn(chosen, node.id))}
            />
            <span>
              <b>{node.name}</b> <small>{refusal ?? describe(node)}</small>
            </span>
            {node.membership.state !== "alive" && <StateBadge node={node} />}
          </label>
        );
      })}
    </fieldset>
  );
}

function refusalOf(node: NodeView, taken: ReadonlyMap<string, string>): string | null {
  const cluster = taken.get(node.id);
  if (cluster !== undefined) return `already in cluster ${cluster}`;
  return node.membership.state === "alive" ? null : "not available";
}

function describe({ board }: NodeView): string {
  if (board === null) return "";
  const root = board.storage.find((device) => device.root);
  const parts = [
    shortModel(board.model),
    formatBytes(board.memoryBytes),
    root === undefined ? "" : shortDiskNames[root.type],
  ];
  return [...parts, board.simulated ? "simulated" : ""].filter(Boolean).join(", ");
}

/** Shortened, because they share a line with other details. */
const shortDiskNames = { ...diskNames, nvme: "NVMe", unknown: "" };
