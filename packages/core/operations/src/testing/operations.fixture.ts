import { Documents } from "@pi-controller/document";
import { SimulatedDisk, SimulatedStore } from "@pi-controller/document/simulated";
import { AddressBook, type Network } from "@pi-controller/mesh";
import { SimulatedNetwork } from "@pi-controller/mesh/simulated";
import type { CallContext } from "@pi-controller/procedures";
import {
  type Random,
  repeat,
  type Service,
  seededRandom,
  silentLogger,
  sleep,
  startAll,
  stopAll,
} from "@pi-controller/runtime";
import { VirtualClock } from "@pi-controller/runtime/testing";
import { MeshError, type NodeId } from "@pi-controller/schema";
import * as z from "zod";
import { createOperations } from "../create-operations.ts";
import { StepFailure, stepAction } from "../step-action.ts";
import type { OperationPlan, Operations, PlannedStep } from "../use-cases.ts";

/** Machine state that survives restarts of its peer. */
interface Machine {
  readonly id: NodeId;
  readonly disk: SimulatedDisk;
  /** The things that steps have created, by name. */
  readonly things: Map<string, "half" | "whole">;
  /** The names of the things that an action is working on. */
  readonly acting: Set<string>;
  process:
    | {
        readonly network: Network;
        readonly documents: Documents;
        readonly operations: Operations;
        readonly services: readonly Service[];
      }
    | undefined;
}

const AWAY_MS = 120_000;

/**
 * Peers with documents and operations, whose steps create things on their machines. Members are known from the start.
 */
export class OperationsWorld {
  readonly clock = new VirtualClock();
  readonly hub: SimulatedNetwork;
  readonly machines: readonly Machine[];
  readonly events: { readonly type: string; readonly data: object }[] = [];
  /** Invariant violations seen so far. */
  readonly violations: string[] = [];
  readonly random: Random;
  /** Things whose creation fails. */
  readonly broken = new Set<string>();
  /** The node that a step queries before it deletes its thing. */
  releasedBy: NodeId | undefined;
  makingMs = () => 5_000;
  /** Applies to peers that start from now on. */
  caughtUp = Promise.resolve();

  constructor(count: number, seed = 1) {
    this.random = seededRandom(seed);
    this.hub = new SimulatedNetwork({ clock: this.clock, random: this.random });
    this.machines = Array.from({ length: count }, (_, index) => ({
      id: `node-${(10 + index).toString(36)}-000001`,
      disk: new SimulatedDisk({ clock: this.clock, random: this.random }),
      things: new Map(),
      acting: new Set(),
      process: undefined,
    }));
  }

  async start(): Promise<this> {
    for (const machine of this.machines) await this.finish(this.begin(machine));
    await this.clock.advance(10_000);
    return this;
  }

  /** Starts a new peer process on a machine. */
  async begin(machine: Machine): Promise<void> {
    const { disk, id: self } = machine;
    const addressBook = new AddressBook();
    for (const { id } of this.machines) addressBook.add(id, [this.hub.addressOf(id)]);
    const process = this.hub.createPeer(self, { addressBook, logger: silentLogger });
    const { clock, network } = process;
    const common = { ...process, random: this.random, logger: silentLogger };
    const documents = new Documents({
      ...common,
      store: new SimulatedStore({ disk }),
      reachablePeers: () => network.status().connections.map(({ peer }) => peer),
    });
    const members = this.machines.map(({ id }) => id);
    const alive = new Map(members.map((id) => [id, id === self] as const));
    const listeners = new Set<(node: NodeId) => void>();
    const made = createOperations(
      {
        ...common,
        documents,
        caughtUp: this.caughtUp,
        nodes: {
          all: () => members,
          nameOf: (node) => node.slice(0, 6),
          stateOf: (node) => (alive.get(node) === true ? "alive" : "dead"),
          observe(listener) {
            listeners.add(listener);
            return () => void listeners.delete(listener);
          },
        },
        evidence: { verifyIntent: async (signature, digest) => verified(signature, digest) },
        events: { emit: (type, data) => void this.events.push({ type, data }) },
        now: () => clock.now(),
        retentionNow: () => clock.now(),
        action: (name) => {
          const action = this.#action(machine);
          if (name === "things.prepare") return { ...action, name, isPreparation: true };
          if (name === "things.spend") return { ...action, name, isIrreversible: true };
          if (name === "things.keep") return { name, input: action.input, run: action.run.bind(action) };
          if (name === "things.leave") return { ...action, name, undo: async () => ({ stays: "It stays" }) };
          return name === action.name ? action : undefined;
        },
      },
      { awayMs: AWAY_MS, leaveOutMs: AWAY_MS / 4, refusedMs: 30_000 },
    );
    // Stands in for membership: detects joins and departures within seconds, and reconnects.
    const looking: Service = {
      name: "membership",
      start: async () => {
        const look = async () => {
          for (const node of members) {
            const isThere = node === self || this.hub.reach(self, node);
            if (isThere && node > self) await network.dial({ peer: node }, 1_000);
            if (alive.get(node) === isThere) continue;
            alive.set(node, isThere);
            for (const listener of listeners) listener(node);
          }
        };
        repeat(
          clock,
          () => 1_000,
          look,
          () => {},
        );
      },
      stop: async () => {},
    };
    const services = [documents, network, looking, ...made.services];
    machine.process = { network, documents, operations: made.useCases, services };
    await startAll(services, new AbortController().signal);
  }

  /** Like SIGKILL: interrupts whatever the peer is doing. */
  kill(machine: Machine): void {
    this.hub.kill(machine.id);
    machine.disk.kill();
    machine.acting.clear();
    machine.process = undefined;
  }

  async end(machine: Machine): Promise<void> {
    const { services = [] } = machine.process ?? {};
    machine.process = undefined;
    await this.finish(stopAll(services));
  }

  of(index: number): Operations {
    const { process } = this.machines[index] ?? {};
    if (process === undefined) throw new Error(`Machine ${index} is down`);
    return process.operations;
  }

  async finish<T>(work: Promise<T>): Promise<T> {
    let isSettled = false;
    const done = work.finally(() => {
      isSettled = true;
    });
    done.catch(() => undefined);
    for (let round = 0; round < 3_000 && !isSettled; round++) await this.clock.advance(100);
    if (!isSettled) throw new Error("It does not end");
    return done;
  }

  /** Advances time until the condition holds. */
  async until(what: string, isSo: () => boolean, withinMs = 60_000): Promise<void> {
    for (let passedMs = 0; passedMs < withinMs; passedMs += 250) {
      if (isSo()) return;
      await this.clock.advance(250);
    }
    throw new Error(`Not within ${withinMs} ms: ${what}`);
  }

  #action(machine: Machine) {
    const act = async (
      name: string,
      clock: Parameters<typeof sleep>[0],
      signal: AbortSignal,
      end: () => void,
    ) => {
      if (machine.acting.has(name)) this.violations.push(`${name} is made twice at once on ${machine.id}`);
      machine.acting.add(name);
      try {
        await sleep(clock, this.makingMs(), signal);
        end();
      } finally {
        machine.acting.delete(name);
      }
    };
    return stepAction({
      name: "things.make",
      input: z.object({ name: z.string() }),
      isDone: async ({ name }) => machine.things.get(name) === "whole",
      run: async ({ name }, { clock, report, signal }) => {
        report("Making it", 0.5);
        machine.things.set(name, "half");
        await act(name, clock, signal, () => {
          if (this.broken.has(name)) throw new StepFailure("It broke", { advice: "Take another one" });
          machine.things.set(name, "whole");
        });
      },
      undo: async ({ name }, { ask, clock, signal }) => {
        if (this.releasedBy !== undefined) await ask(this.releasedBy, "things.release", { name });
        await act(name, clock, signal, () => void machine.things.delete(name));
      },
    });
  }
}

/** A user with all rights. */
export const contextOf = (userName = "ada"): CallContext => ({
  requester: { userName, userId: `user-${userName}`, refusal: () => undefined },
  correlationId: "test",
  idempotencyKey: undefined,
  timeoutMs: 8_000,
  evidence: async () => "proof",
  signIntent: async (digest) => `${userName}/${digest}`,
});

function verified(signature: string, digest: string) {
  const [userName = "", signed] = signature.split("/");
  if (signed !== digest) throw new MeshError("UNAUTHENTICATED", "The signature is not valid");
  return contextOf(userName).requester;
}

/** Plans one thing per node, in the given order. `after` refers to steps by index. */
export function planOf(
  nodes: readonly { readonly id: NodeId; readonly after?: readonly number[] }[],
  given: Partial<OperationPlan> = {},
): OperationPlan {
  const stepOf = ({ id, after = [] }: (typeof nodes)[number], index: number): PlannedStep => ({
    id: `make-${index}`,
    node: id,
    action: "things.make",
    input: { name: `thing-${index}` },
    title: `Make thing ${index}`,
    after: after.map((each) => `make-${each}`),
  });
  return {
    kind: "things.create",
    title: "Make things",
    subject: { type: "things", id: "all" },
    steps: nodes.map(stepOf),
    remarks: [],
    access: { verb: "create", resource: "clusters" },
    onFailure: "undo",
    ...given,
  };
}
