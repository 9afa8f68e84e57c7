import { NothingGrows } from "./invariants/bounds.ts";
import { ConnectionsStay } from "./invariants/connections-stay.ts";
import { DeathsAreNoticed } from "./invariants/deaths-noticed.ts";
import { DocumentsAgree } from "./invariants/documents.ts";
import { EnrolmentsEnd } from "./invariants/enrolment.ts";
import { gpioInvariants } from "./invariants/gpio.ts";
import type { Invariant } from "./invariants/invariant.ts";
import { MarksStand } from "./invariants/marks.ts";
import { MemberVersionsRise } from "./invariants/member-versions.ts";
import { MembershipIsTrue } from "./invariants/membership.ts";
import { OperationsEnd } from "./invariants/operations.ts";
import { ProcessesEnd } from "./invariants/processes.ts";
import { RequestsEnd } from "./invariants/requests-end.ts";
import { TrustHolds } from "./invariants/trust.ts";
import { UnenrolledAreOut } from "./invariants/unenrolled.ts";
import { applyFault } from "./plan/apply-fault.ts";
import type { Fault, Plan } from "./plan/fault.ts";
import { DocumentWrites } from "./workload/document-writes.ts";
import { Enrolments } from "./workload/enrolments.ts";
import { GpioClients, usualGpioClients } from "./workload/gpio-clients.ts";
import { Intruders } from "./workload/intruders.ts";
import { Marks } from "./workload/marks.ts";
import { OperationStarts } from "./workload/operations.ts";
import { Requests } from "./workload/requests.ts";
import { Revocations } from "./workload/revocations.ts";
import type { Workload } from "./workload/workload.ts";
import { beDeterministic } from "./world/determinism.ts";
import { grownMesh } from "./world/grown-mesh.ts";
import type { SimulatedMachine } from "./world/simulated-machine.ts";
import { type Violation, World } from "./world/world.ts";

/** The workloads and invariants of a run. */
export interface Parts {
  /** Adds features to the members, before any of them starts. */
  readonly install?: (world: World) => void;
  readonly workloads: readonly Workload[];
  readonly invariants: readonly Invariant[];
  /** Redirects a fault, as it begins, at the machines that matter at that moment. */
  readonly aim?: (world: World, fault: Fault) => readonly Fault[];
  /** Replaces `applyFault`. */
  readonly apply?: typeof applyFault;
}

export interface RunOptions {
  /** Creates the parts of a run; all of them by default. */
  readonly parts?: ((plan: Plan, world: World) => Parts) | undefined;
  /** Called with each line of the trace. */
  readonly trace?: ((line: string) => void) | undefined;
  /** Ends the run with the first violation. */
  readonly stopEarly?: boolean;
}

export interface RunResult {
  readonly plan: Plan;
  readonly violations: readonly Violation[];
  /** SHA-256 of all that happened. */
  readonly digest: string;
  readonly traceLines: number;
  /** Simulated time, in ms. */
  readonly simulatedMs: number;
  /** Simulated time times machines, in s. */
  readonly nodeSeconds: number;
  /** Real time that it took, in ms. */
  readonly tookMs: number;
}

const CHECK_INTERVAL_MS = 1_000;
/** Machines are switched on within this. */
const SWITCHED_ON_WITHIN_MS = 3_000;
/** After everything has healed, everything has to hold within this. */
const SETTLE_WITHIN_MS = 150_000;
const USUAL_LINKS = {
  latencyMs: 2,
  latencySpreadMs: 1,
  lossFraction: 0.005,
  duplicateFraction: 0.005,
};

/** Runs a plan. The same plan gives the same result, the real time aside. */
export async function run(plan: Plan, options: RunOptions = {}): Promise<RunResult> {
  const determinism = beDeterministic();
  const beganMs = performance.now();
  let onRejection: ((error: unknown) => void) | undefined;
  try {
    const world = await World.create(
      {
        seed: plan.seed,
        members: plan.peers,
        strangers: plan.strangers,
        startMs: plan.startMs,
        conditions: USUAL_LINKS,
        images: plan.beginning === "grown" ? await grownMesh(plan.peers, determinism) : undefined,
        trace: options.trace,
      },
      determinism,
    );
    // In a real peer, an unhandled rejection ends the process.
    onRejection = (error) => world.violation("processes", `a promise was left rejected: ${textOf(error)}`);
    process.on("unhandledRejection", onRejection);
    await new Run(world, plan, options).through();
    const simulatedMs = world.clock.monotonic();
    return {
      plan,
      violations: world.violations,
      digest: world.trace.digest(),
      traceLines: world.trace.lines,
      simulatedMs,
      nodeSeconds: (simulatedMs * plan.peers) / 1_000,
      tookMs: performance.now() - beganMs,
    };
  } finally {
    if (onRejection !== undefined) process.off("unhandledRejection", onRejection);
    determinism.restore();
  }
}

function textOf(error: unknown): string {
  return error instanceof Error ? (error.stack ?? error.message) : String(error);
}

/** Up to this size, a node joins every 10 s and one leaves every 30 s. In larger meshes the news takes longer to spread. */
const SMALL_MESH = 30;

/** All workloads and invariants. */
export function usualParts({ peers }: Pick<Plan, "peers">): Parts {
  const slower = Math.max(1, peers / SMALL_MESH);
  const writes = new DocumentWrites({ intervalMs: 1_000 });
  const marks = new Marks({ intervalMs: 1_000 });
  const requests = new Requests({ intervalMs: 500 });
  const clients = new GpioClients(usualGpioClients);
  const operations = new OperationStarts({ intervalMs: 10_000 * slower });
  const invariants = [
    new MembershipIsTrue(),
    new MemberVersionsRise(),
    new DeathsAreNoticed(),
    new ConnectionsStay(),
    new MarksStand({ workload: marks }),
    new RequestsEnd({ workload: requests }),
    new NothingGrows(),
    new ProcessesEnd(),
    new OperationsEnd({ workload: operations }),
    ...gpioInvariants(clients),
    new TrustHolds(),
    new EnrolmentsEnd(),
    new UnenrolledAreOut(),
    // Last, because it checks every record on every peer.
    new DocumentsAgree({ writes }),
  ];
  const people = [
    new Enrolments({ intervalMs: 10_000 * slower }),
    new Revocations({ intervalMs: 30_000 * slower }),
    new Intruders({ intervalMs: 5_000 }),
  ];
  return { workloads: [writes, marks, requests, clients, operations, ...people], invariants };
}

/** One run of a plan in a world. */
class Run {
  readonly #world: World;
  readonly #plan: Plan;
  readonly #options: RunOptions;
  readonly #parts: Parts;
  /** Functions that end the active faults. */
  readonly #ends = new Set<() => void>();

  constructor(world: World, plan: Plan, options: RunOptions) {
    this.#world = world;
    this.#plan = plan;
    this.#options = options;
    this.#parts = (options.parts ?? usualParts)(plan, world);
  }

  async through(): Promise<void> {
    const { durationMs, lingerMs = 0 } = this.#plan;
    this.#parts.install?.(this.#world);
    for (const invariant of this.#parts.invariants) invariant.begin?.(this.#world);
    this.#switchOn();
    this.#schedule();
    for (const workload of this.#parts.workloads) workload.begin(this.#world);
    await this.#passUntil(durationMs);
    for (const workload of this.#parts.workloads) workload.end();
    await this.#passUntil(durationMs + lingerMs);
    const stopping = this.#world.machines.filter(({ state }) => state === "stopping");
    this.#heal();
    const endMs = this.#world.clock.monotonic() + SETTLE_WITHIN_MS;
    while (!this.#isOver) {
      // Check only once per step: a second check would report the first one's requests as unanswered.
      if (this.#world.clock.monotonic() >= endMs) {
        for (const { name, text } of this.#open()) this.#world.violation(name, text);
        return;
      }
      if (!this.#somethingIsOpen()) return;
      // Processes that exit by themselves from now on are left to the invariants.
      for (const machine of [...stopping]) if (machine.isToStart) this.#startOnce(stopping, machine);
      await this.#pass();
    }
  }

  get #isOver(): boolean {
    return this.#options.stopEarly === true && this.#world.violations.length > 0;
  }

  async #passUntil(endMs: number): Promise<void> {
    while (this.#world.clock.monotonic() < endMs && !this.#isOver) await this.#pass();
  }

  async #pass(): Promise<void> {
    await this.#world.clock.advance(CHECK_INTERVAL_MS);
    for (const invariant of this.#parts.invariants) invariant.check?.(this.#world);
  }

  #switchOn(): void {
    const random = this.#world.random("switching on");
    for (const machine of this.#world.machines) {
      if (!machine.isMember) continue;
      this.#world.clock.setTimer(() => machine.start(), SWITCHED_ON_WITHIN_MS * random.next());
    }
  }

  #schedule(): void {
    for (const planned of this.#plan.faults) {
      this.#world.clock.setTimer(() => {
        for (const fault of this.#parts.aim?.(this.#world, planned) ?? [planned]) this.#inject(fault);
      }, planned.atMs);
    }
  }

  #inject(fault: Fault): void {
    const { clock, trace } = this.#world;
    trace.add(clock.monotonic(), `begins ${JSON.stringify(fault)}`);
    const end = (this.#parts.apply ?? applyFault)(this.#world, fault);
    const ending = () => {
      if (!this.#ends.delete(ending)) return;
      trace.add(clock.monotonic(), `ends ${fault.kind} of ${fault.atMs}`);
      end();
    };
    this.#ends.add(ending);
    clock.setTimer(ending, fault.durationMs);
  }

  #heal(): void {
    this.#world.trace.add(this.#world.clock.monotonic(), "everything heals");
    for (const end of [...this.#ends]) end();
    this.#world.hub.links.change({ lossFraction: 0, duplicateFraction: 0 });
    for (const machine of this.#world.machines) if (machine.isToStart) machine.start();
  }

  #startOnce(stopping: SimulatedMachine[], machine: SimulatedMachine): void {
    stopping.splice(stopping.indexOf(machine), 1);
    machine.start();
  }

  /** Yields the unmet conditions lazily, because checking all takes longer than simulating a second. */
  *#open(): Iterable<{ readonly name: string; readonly text: string }> {
    for (const invariant of this.#parts.invariants) {
      // Run each invariant to the end, since it may send peers requests for its next check.
      const texts = [...(invariant.settled?.(this.#world) ?? [])];
      for (const text of texts) yield { name: invariant.name, text };
    }
  }

  #somethingIsOpen(): boolean {
    for (const _open of this.#open()) return true;
    return false;
  }
}
