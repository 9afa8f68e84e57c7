// The held pins and the cluster that a new mesh of `npm start` comes with.
import { setTimeout as sleep } from "node:timers/promises";
import { type AskApi, bearer, type MeshAccess } from "../mesh-setup.ts";
import { create, nodeOf } from "./requests.ts";

const pins = [
  { name: "case-fan", resource: "GPIO19", mode: { kind: "pwm", frequencyHz: 25, dutyCycle: 0.4 } },
  { name: "status-led", resource: "GPIO21", mode: { kind: "output", initial: "high" } },
];

/** Further nodes stay free, for the user to add. */
const MAX_CLUSTER_NODES = 3;
const MAX_POLLS = 150;
const POLL_MS = 200;

/** Reserves pins of the node that is asked. @throws Error if a request is refused */
export async function holdDemoPins(ask: AskApi, access: MeshAccess): Promise<void> {
  const node = await nodeOf(ask);
  for (const pin of pins) await create(ask, access, "POST pins", { ...pin, node, ttlMs: null });
}

/**
 * Starts the operation that creates the cluster, and does not wait for it.
 *
 * @throws Error if the request is refused
 */
export async function createDemoCluster(
  [first, ...others]: readonly [AskApi, ...AskApi[]],
  access: MeshAccess,
  version: string,
): Promise<void> {
  const ids = await Promise.all([first, ...others].slice(0, MAX_CLUSTER_NODES).map(nodeOf));
  // A plan refuses nodes that have joined, but are not connected yet.
  const areAlive = async (): Promise<boolean> => {
    const { body } = await first("/api/v2/nodes?state=alive", { headers: bearer(access) });
    const { items } = body as { items: { id: string }[] };
    return ids.every((id) => items.some((node) => node.id === id));
  };
  for (let polls = 0; polls < MAX_POLLS && !(await areAlive()); polls++) await sleep(POLL_MS);
  await create(first, access, "POST clusters", { id: "lab", version, nodes: ids.map((node) => ({ node })) });
}
