// Takes nodes down for a rule of this node. It is no operation, because that needs a user's session, and stops at the first problem.
import type { FeatureContext } from "@pi-controller/feature";
import { askPeer } from "@pi-controller/mesh";
import { isGone, whileAlive } from "@pi-controller/procedures";
import { errorMessage, sleep } from "@pi-controller/runtime";
import { MeshError, type NodeId, RESTART_WITHIN_MS } from "@pi-controller/schema";
import type { PowerState } from "../contract/index.ts";
import { awaitHalts } from "../halts.ts";
import type { RuleOrder } from "../ports.ts";
import { LONGEST_HOLD_MS } from "./guard.ts";
import { type Answer, type Order, orderMethod, type RuleTarget } from "./target.ts";

export interface OrderComponents extends Pick<FeatureContext, "clock" | "membership" | "network" | "nodes"> {
  readonly target: Pick<RuleTarget, "obey" | "verdictOn">;
  readonly stateOf: (node: NodeId) => PowerState;
}

const ASK_EVERY_MS = 5_000;
const ANSWER_WITHIN_MS = 15_000;
/** How long a shutdown tries to reach a node that counts as up. */
const REACH_WITHIN_MS = 20_000;
/** How long a shutdown waits for a program such as apt. */
const URGENT_AFTER_MS = 60_000;
const GIVE_UP_AFTER_MS = LONGEST_HOLD_MS + 30_000;

/**
 * Shuts the other nodes down together, or restarts them one at a time. This node goes last.
 *
 * @throws MeshError CANCELLED if the order is no longer wanted after a wait; the reason of its signal
 */
export async function runOrder(components: OrderComponents, order: RuleOrder): Promise<void> {
  const { nodes, target } = components;
  const targets = [...new Set(order.nodes ?? nodes.all())];
  const others = targets.filter((node) => node !== nodes.self);
  const includesSelf = others.length < targets.length;
  // The others wait too, so that they have booted as well, and the owner can still save them all.
  while (includesSelf) {
    const verdict = await target.verdictOn(requestOf(order, false));
    if (verdict.state !== "held") break;
    await wait(components, order, `${nodes.nameOf(nodes.self)} ${verdict.reason}`);
  }
  if (order.action === "shutdown") {
    const isGoing = await Promise.all(others.map((node) => takeDown(components, order, node)));
    const going = others.filter((_node, index) => isGoing[index] === true);
    if (includesSelf && going.length > 0) {
      order.onWait(`${nodes.nameOf(nodes.self)} shuts down once the other nodes have halted`);
      await awaitHalts(components, going, order.signal);
    }
  } else {
    for (const node of others) {
      const isRestarting = await takeDown(components, order, node);
      const isLast = !includesSelf && node === others.at(-1);
      if (!isRestarting || isLast || (await comesBack(components, order, node))) continue;
      return order.onFailure(`${nodes.nameOf(node)} did not come back, so the remaining nodes stay on`);
    }
  }
  if (includesSelf) await takeDown(components, order, nodes.self);
}

function requestOf({ action, isPressed, rule }: RuleOrder, isUrgent: boolean): Order {
  return { rule, action, isPressed, isUrgent };
}

/** @returns whether the node is going down */
async function takeDown(components: OrderComponents, order: RuleOrder, node: NodeId): Promise<boolean> {
  const { clock, nodes } = components;
  const startedMs = clock.monotonic();
  for (;;) {
    order.signal.throwIfAborted();
    const waitedMs = () => clock.monotonic() - startedMs;
    const { reason, state } = await ask(components, order, node, waitedMs() >= URGENT_AFTER_MS).catch(
      (error: unknown): Answer => {
        // A restart is not repeated, because only its answer may have been lost.
        const isPassing =
          error instanceof MeshError && ["DEADLINE_EXCEEDED", "UNAVAILABLE"].includes(error.code);
        const triesAgain = isPassing && order.action === "shutdown" && waitedMs() < REACH_WITHIN_MS;
        return {
          state: triesAgain ? "held" : "refused",
          reason: `did not accept it: ${errorMessage(error)}`,
        };
      },
    );
    if (state === "going" || state === "skipped") return state === "going";
    if (state === "refused" || waitedMs() >= GIVE_UP_AFTER_MS) {
      order.onFailure(`${nodes.nameOf(node)} ${reason}`);
      return false;
    }
    await wait(components, order, `${nodes.nameOf(node)} ${reason}`);
  }
}

async function ask(
  components: OrderComponents,
  order: RuleOrder,
  node: NodeId,
  isUrgent: boolean,
): Promise<Answer> {
  const { membership, network, nodes, target } = components;
  const request = requestOf(order, isUrgent);
  if (node === nodes.self)
    return target.obey(node, request, { author: order.author, isNamed: order.nodes !== undefined });
  if (!nodes.all().includes(node)) return { state: "refused", reason: "is no longer a member of the mesh" };
  // A node that is down already needs no shutdown.
  if (isGone(membership, node))
    return { state: order.action === "shutdown" ? "skipped" : "refused", reason: "is down" };
  return whileAlive(membership, node, (signal) =>
    askPeer(network, node, orderMethod, request, { timeoutMs: ANSWER_WITHIN_MS, signal }),
  );
}

async function wait({ clock }: OrderComponents, order: RuleOrder, reason: string): Promise<void> {
  order.onWait(reason);
  await sleep(clock, ASK_EVERY_MS, order.signal);
  if (!order.isWanted()) throw new MeshError("CANCELLED", "Its trigger ended while it was waiting");
}

async function comesBack(
  { clock, stateOf }: OrderComponents,
  { signal }: RuleOrder,
  node: NodeId,
): Promise<boolean> {
  const deadlineMs = clock.monotonic() + RESTART_WITHIN_MS;
  do await sleep(clock, ASK_EVERY_MS, signal);
  while (stateOf(node) !== "on" && clock.monotonic() < deadlineMs);
  return stateOf(node) === "on";
}
