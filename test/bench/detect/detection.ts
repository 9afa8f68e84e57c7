import type { LinkConditions } from "@pi-controller/mesh/simulated";
import { pick } from "@pi-controller/runtime";
import type { NodeId } from "@pi-controller/schema";
import { SimulatedMesh, stateOf } from "../../../packages/core/mesh/src/testing/simulated-mesh.ts";
import type { Host } from "../../support/namespaces.ts";
import { allConnected, allSee, type PeerProcess } from "../../support/peer-process.ts";
import { type LoggedChange, readChange } from "../../support/sightings.ts";
import { median } from "../../support/statistics.ts";
import { waitFor } from "../../support/wait.ts";
import type { Waits } from "./lateness.ts";

/** `stop`: its process is paused. `cut`: its machine goes silent, as in a power cut. */
export type Loss = "stop" | "cut";

/**
 * One observer's view of a loss. The extra silence granted on a busy machine is left out, because it depends on
 * what else the machine is running, not on the network.
 */
export interface Detection {
  /** From the loss until the member was suspect. */
  readonly suspectMs: number;
  /** From the loss until it was dead. */
  readonly deadMs: number;
  /** From the first unanswered probe until the first verdict, which does not depend on the probes' phase. */
  readonly silenceMs: number;
}

/** An observer's state changes, of the lost member only. */
type Changes = readonly Omit<LoggedChange, "node">[];

export interface RealMember {
  readonly peer: PeerProcess;
  readonly host: Host;
  readonly id: NodeId;
}

const DETECT_WITHIN_MS = 20_000;
const BACK_WITHIN_MS = 30_000;
/** Randomizes the moment of the failure relative to the probe schedule. */
const PHASE_MS = 1_000;
/** Until the news of the last loss has spread, and probing has slowed down again. */
const CALM_MS = 1_000;
/** Until the members of a simulated mesh know how long round trips take. */
const SETTLE_MS = 5_000;
const POLL_MS = 500;
const LATE_FACTOR = 3;

/**
 * Fails one real peer, waits until all others declare it down, and restores it.
 *
 * @param delayMs 0 to `PHASE_MS`, to vary the moment of the failure
 * @returns one result per observer, from the times in their logs
 */
export async function detectReal(
  members: readonly RealMember[],
  victim: RealMember,
  loss: Loss,
  delayShare: number,
): Promise<Detection[]> {
  await new Promise((wake) => setTimeout(wake, CALM_MS + delayShare * PHASE_MS));
  const observers = members.filter((member) => member !== victim);
  const logged = observers.map(({ peer }) => peer.log.length);
  const lostAtMs = Date.now();
  if (loss === "stop") victim.peer.signal("SIGSTOP");
  else victim.host.cut();
  const detections = await waitFor(
    `all know that ${victim.peer.name} is lost`,
    () =>
      detectionsIn(
        observers.map(({ peer }, index) => changesIn(peer.log.slice(logged[index] ?? 0), victim.id)),
        lostAtMs,
      ),
    { withinMs: DETECT_WITHIN_MS, everyMs: 100 },
  );
  if (loss === "stop") victim.peer.signal("SIGCONT");
  else victim.host.plug();
  const peers = members.map(({ peer }) => peer);
  await allSee(
    peers,
    peers.map(({ name }) => name),
    "alive",
    BACK_WITHIN_MS,
  );
  await allConnected(peers);
  return detections;
}

function changesIn(log: string, id: NodeId): Changes {
  const changes = log.split("\n").flatMap((line) => readChange(line) ?? []);
  return changes.filter(({ node }) => node === id);
}

/** @returns undefined until all observers have declared the member down */
function detectionsIn(observed: readonly Changes[], lostAtMs: number): Detection[] | undefined {
  const first = (changes: Changes, state: string) =>
    changes.find((change) => change.state === state && change.atMs >= lostAtMs);
  const deaths = observed.flatMap((changes) => first(changes, "dead") ?? []);
  if (deaths.length < observed.length) return undefined;
  const [, silentMs, graceMs = 0] =
    deaths
      .toSorted((a, b) => a.atMs - b.atMs)
      .map(({ reason }) => /^no response for (\d+) ms(?: \((\d+) ms extra)?/.exec(reason))
      .find((verdict) => verdict !== null) ?? [];
  return deaths.map(({ atMs }, index) => {
    const deadMs = atMs - lostAtMs - Number(graceMs);
    // An observer that first hears from others that it is down never suspected it.
    const suspectedAtMs = first(observed[index] ?? [], "suspect")?.atMs;
    const suspectMs = suspectedAtMs === undefined ? deadMs : suspectedAtMs - lostAtMs;
    return { suspectMs, deadMs, silenceMs: Number(silentMs) - Number(graceMs) };
  });
}

/**
 * Round trips that the peers measure themselves, in ms, while nothing is lost: each connection's is measured anew every
 * few seconds.
 */
export async function roundTripsOf(members: readonly RealMember[], durationMs: number): Promise<number[]> {
  const roundTripsMs: number[] = [];
  const known = new Map<string, number | null>();
  const endMs = performance.now() + durationMs;
  while (performance.now() < endMs) {
    for (const { peer } of members) {
      for (const { node, address, roundTripMs } of (await peer.mesh()).connections) {
        const connection = `${peer.name} ${node} ${address}`;
        const before = known.get(connection);
        known.set(connection, roundTripMs);
        // The first value may date from the busy start-up period.
        if (before !== undefined && before !== roundTripMs && roundTripMs !== null)
          roundTripsMs.push(roundTripMs);
      }
    }
    await new Promise((wake) => setTimeout(wake, POLL_MS));
  }
  return roundTripsMs;
}

/** A link on which round trips take as long as those. */
export function linkOf(roundTripsMs: readonly number[]): Partial<LinkConditions> {
  const medianMs = median(roundTripsMs);
  // Outliers were waiting for a CPU, not for the network.
  const late = roundTripsMs.filter((roundTripMs) => roundTripMs > LATE_FACTOR * medianMs);
  const excessMs = late.map((roundTripMs) => roundTripMs - medianMs);
  const meanExcessMs = excessMs.reduce((sum, ms) => sum + ms, 0) / Math.max(1, late.length);
  return {
    latencyMs: medianMs / 2,
    latencySpreadMs: medianMs / 2,
    // Either of the two messages of a round trip may be the late one.
    reorderFraction: late.length / roundTripsMs.length / 2,
    // Uniformly distributed from 0 to this.
    reorderDelayMs: 2 * meanExcessMs,
  };
}

export interface SimulationOptions {
  readonly members: number;
  readonly seed: number;
  readonly link: Partial<LinkConditions>;
  /** The CPU waits of each process. */
  readonly waits: Waits;
}

/** Fails one member of a simulated mesh. @returns one result per observer */
export async function detectSimulated(options: SimulationOptions, loss: Loss): Promise<Detection[]> {
  const mesh = await SimulatedMesh.of(options.members, options.seed, options.link);
  const victim = mesh.get(0);
  let isLost = false;
  for (const { id } of mesh.all) haveWait(mesh, id, options.waits, () => isLost && id === victim.id);
  await mesh.clock.advance(SETTLE_MS + PHASE_MS * mesh.random.next());
  isLost = true;
  const observers = mesh.others(victim.id);
  const lostAtMs = mesh.clock.monotonic();
  if (loss === "stop") mesh.hub.pause(victim.id);
  else mesh.hub.powerOff(victim.id);
  await mesh.until(
    () => observers.every((observer) => stateOf(observer, victim.id) === "dead"),
    DETECT_WITHIN_MS,
  );
  const observed = observers.map(({ changes }) =>
    changes
      .filter(({ id }) => id === victim.id)
      .map(({ member, reason, atMs }) => ({ state: member.state, reason, atMs })),
  );
  return detectionsIn(observed, lostAtMs) ?? [];
}

/** Pauses a simulated process as often, and for as long, as a real one waits for a CPU. */
function haveWait(
  mesh: SimulatedMesh,
  id: NodeId,
  { lateMs, durationMs }: Waits,
  isOver: () => boolean,
): void {
  if (lateMs.length === 0) return;
  // At random moments: times between them are exponentially distributed.
  const untilNextMs = () => (-Math.log(1 - mesh.random.next()) * durationMs) / lateMs.length;
  const wait = () => {
    if (isOver()) return;
    mesh.hub.pause(id);
    mesh.clock.setTimer(() => {
      if (isOver()) return;
      mesh.hub.resume(id);
      mesh.clock.setTimer(wait, untilNextMs());
    }, pick(mesh.random, lateMs) ?? 0);
  };
  mesh.clock.setTimer(wait, untilNextMs());
}
