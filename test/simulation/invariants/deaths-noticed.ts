import type { RunningPeer } from "../world/compose-peer.ts";
import type { SimulatedMachine } from "../world/simulated-machine.ts";
import type { World } from "../world/world.ts";
import type { Invariant } from "./invariant.ts";

/** Without other faults, all peers detect an exit within 2.7 s, and this check sees the exit up to a second late. */
const NOTICED_WITHIN_MS = 3_000;
/** The timeout is longer if the process lagged shortly before it exited, or if the witness lags. */
const NOTICED_IF_BUSY_WITHIN_MS = 16_000;
/** With fewer, there may be nobody to confirm a suspicion. */
const MIN_WITNESSES = 4;

/** A process that has ended, and those who ought to notice. */
interface Death {
  readonly machine: SimulatedMachine;
  readonly bootEpoch: number;
  readonly atMs: number;
  readonly witnesses: ReadonlyMap<SimulatedMachine, RunningPeer>;
}

/** A healthy peer that reaches all others soon learns that a process has ended. */
export class DeathsAreNoticed implements Invariant {
  readonly name = "deaths";
  /** The process that ran on each machine at the last look. */
  readonly #ran = new Map<SimulatedMachine, RunningPeer>();
  #deaths: readonly Death[] = [];

  check(world: World): void {
    const nowMs = world.clock.monotonic();
    const died = [...this.#ran].filter(([{ state }]) => state === "off");
    this.#ran.clear();
    for (const machine of world.machines) {
      if (machine.isRunning && machine.peer !== undefined) this.#ran.set(machine, machine.peer);
    }
    // Reachability is looked up for each pair: only when it matters.
    if (died.length === 0 && this.#deaths.length === 0) return;
    const well = wellOf(world);
    const deaths = died.map(
      ([machine, { bootEpoch }]): Death => ({ machine, bootEpoch, atMs: nowMs, witnesses: well }),
    );
    this.#deaths = [...this.#deaths, ...deaths].filter((death) =>
      this.#isStillOpen(world, death, well, nowMs),
    );
  }

  #isStillOpen(world: World, death: Death, well: Death["witnesses"], nowMs: number): boolean {
    const { machine, bootEpoch, atMs } = death;
    const witnesses = [...death.witnesses].filter(([witness, peer]) => well.get(witness) === peer);
    const isUndisturbed = witnesses.length === death.witnesses.size && witnesses.length >= MIN_WITNESSES;
    if (!isUndisturbed || machine.state !== "off") return false;
    if (nowMs - atMs < NOTICED_WITHIN_MS) return true;
    const isBusy = witnesses.some(([, { core }]) => core.membership.isVerdictDelayed(machine.id));
    if (isBusy && nowMs - atMs < NOTICED_IF_BUSY_WITHIN_MS) return true;
    for (const [witness, { core }] of witnesses) {
      const believed = core.membership.member(machine.id);
      if (believed?.bootEpoch !== bootEpoch) continue;
      if (believed.state !== "alive" && believed.state !== "suspect") continue;
      const late = `${Math.round(nowMs - atMs)} ms after its end`;
      world.violation(this.name, `${witness.name} believes ${machine.name} to be ${believed.state} ${late}`);
    }
    return false;
  }
}

/** The running peers; none if any of them cannot reach another, or doubts its own health. */
function wellOf(world: World): Death["witnesses"] {
  const running = world.machines.filter(({ state }) => state !== "off");
  const isWell = running.every(
    (one) =>
      one.isRunning &&
      one.peer?.core.membership.localHealth() === 0 &&
      running.every((other) => other === one || world.reach(one, other)),
  );
  return new Map(isWell ? running.flatMap((one) => (one.peer === undefined ? [] : [[one, one.peer]])) : []);
}
