// Starts and stops apps, and succeeds only once every node has confirmed the new state.
import type { CallContext } from "@pi-controller/procedures";
import { errorMessage, sleep } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import type * as z from "zod";
import type { AppsComponents } from "../components.ts";
import type { AppView } from "../contract/index.ts";
import { requireIdle } from "../deploy/app-operations.ts";
import { reachState } from "../node-procedures.ts";
import type { AppRecord } from "../records.ts";
import { isUnwritable } from "../unwritable.ts";
import type { AppStatus } from "./app-status.ts";

/** How long to wait for a node's report. A node with a full disk confirms its state, but cannot report it. */
const REPORT_WAIT_MS = 3_000;
const POLL_MS = 200;
/** A node answers each poll within half a minute. */
const MAX_POLLS = 30;

type Components = AppsComponents & { readonly status: AppStatus };
type Goal = Omit<z.infer<typeof reachState.input>, "request">;

/** @throws MeshError FAILED_PRECONDITION if a node is down or has failed. The request stays in force, so that node follows later */
export async function setState(
  components: Components,
  { name, state }: Pick<Goal, "name" | "state">,
  call: CallContext,
): Promise<AppView> {
  const { nodes, registry, status } = components;
  const record = registry.require(name);
  requireIdle(components, name);
  const isRepeated = record.state === state;
  const version = isRepeated ? record.version : await publish(components, { ...record, state }, call);
  const outcomes = await Promise.allSettled(
    registry
      .withGuests(record)
      .instances.filter(({ node }) => state === "running" || nodes.all().includes(node))
      .map(({ node }) => confirmState(components, { name, node, state, version, isRepeated }, call)),
  );
  const failures = outcomes.flatMap((each) => (each.status === "rejected" ? errorMessage(each.reason) : []));
  if (failures.length > 0) throw new MeshError("FAILED_PRECONDITION", failures.slice(0, 10).join("\n"));
  return status.viewOf(registry.require(name));
}

/** @returns the new record's version; null for a stop that a full disk cannot store, since the app may be what fills it */
async function publish(
  { operations, registry }: Components,
  record: AppRecord,
  call: CallContext,
): Promise<number | null> {
  // A backup signs no record.
  const last = operations
    .list({ subject: record.name, limit: 200 })
    .items.find(
      ({ kind, subject }) => subject.type === "app" && !["apps.backup", "apps.restore-file"].includes(kind),
    );
  try {
    const signed = await registry.signState(record, last?.endedAt ? Date.parse(last.endedAt) : 0, call);
    await registry.publish(signed);
    return signed.version;
  } catch (error) {
    if (record.state === "stopped" && isUnwritable(error)) return null;
    throw error;
  }
}

/** @throws MeshError FAILED_PRECONDITION unless the node reaches the state */
export async function confirmState(components: Components, goal: Goal, call: CallContext): Promise<void> {
  const { clock, nodes, registry, status } = components;
  const { name, node, state, version } = goal;
  const verb = state === "running" ? "start" : "stop";
  const failure = (reason: string): MeshError =>
    new MeshError(
      "FAILED_PRECONDITION",
      `Could not complete the ${verb} of ${name} on ${nodes.nameOf(node)}. ${reason}`,
    );
  if (!nodes.all().includes(node)) throw failure("The node has left the mesh");
  if (!nodes.isAlive(node))
    throw failure(`The node is down${version === null ? "" : `, and will ${verb} the app when it returns`}`);
  await ask(components, goal, call).catch((error: unknown) => {
    throw failure(errorMessage(error));
  });
  const seen = (): AppView["instances"][number] | undefined =>
    status.viewOf(registry.require(name)).instances.find((each) => each.node === node);
  const deadlineMs = clock.monotonic() + REPORT_WAIT_MS;
  while (seen()?.state !== state && clock.monotonic() < deadlineMs) await sleep(clock, POLL_MS);
}

async function ask({ calls, newId }: Components, goal: Goal, call: CallContext): Promise<void> {
  const request = newId();
  for (let polls = 0; polls < MAX_POLLS; polls++)
    if ((await calls.call(reachState, { ...goal, request }, call)).isDone) return;
  throw new MeshError("DEADLINE_EXCEEDED", `The node is still trying. See: pictl apps get ${goal.name}`);
}
