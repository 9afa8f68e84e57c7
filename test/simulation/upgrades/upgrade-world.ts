import type { Feature } from "@pi-controller/feature";
import { MemoryEdits, TestSignatures } from "@pi-controller/feature/testing";
import type { Host, HostFacts, RootClientFactory } from "@pi-controller/hosts";
import type { OperationView } from "@pi-controller/operations";
import { contextOf } from "@pi-controller/pins/testing";
import type { CallContext, ProcedureDefinition } from "@pi-controller/procedures";
import { seededRandom, silentLogger } from "@pi-controller/runtime";
import { startUpgrade, upgradesFeature } from "@pi-controller/upgrades";
import type { Rollout } from "@pi-controller/upgrades/contract";
import { manifest } from "@pi-controller/upgrades/manifest";
import type { UpgradeClient } from "@pi-controller/upgrades/root";
import type * as z from "zod";
import { beDeterministic, type Determinism } from "../world/determinism.ts";
import type { SimulatedMachine } from "../world/simulated-machine.ts";
import { World } from "../world/world.ts";
import { SharedFiles } from "./shared-files.ts";
import { type Defect, SimulatedRoot } from "./simulated-root.ts";

const LINKS = { latencyMs: 2, latencySpreadMs: 1, lossFraction: 0.005, duplicateFraction: 0.005 };
const facts = {
  disk: { type: "sd-card", totalBytes: 32e9, freeBytes: 20e9, syncMs: null },
} as Partial<HostFacts>;

/** A mesh whose machines can be upgraded, for as long as a test goes on. */
export class UpgradeWorld {
  readonly world: World;
  readonly roots: ReadonlyMap<SimulatedMachine, SimulatedRoot>;
  /** Defects, by the names of the version and the machine. */
  readonly defects = new Map<string, Defect>();
  /** Called every second. */
  onSecond: () => void = () => {};
  readonly #determinism: Determinism;
  readonly #upgrades = new Map<SimulatedMachine, Feature>();

  private constructor(world: World, determinism: Determinism) {
    this.world = world;
    this.#determinism = determinism;
    const files = new SharedFiles();
    const users = new TestSignatures();
    this.roots = new Map(
      world.machines.map((machine) => {
        const defectOf = (version: string) => this.defects.get(`${version} on ${machine.name}`);
        return [machine, new SimulatedRoot(machine, { clock: world.clock, defectOf })];
      }),
    );
    for (const [machine, root] of this.roots) {
      const ownEdits = new MemoryEdits();
      machine.moreFeatures = (parts, clock) => {
        const { documents, membership, operations, procedures } = parts;
        const upgrades = upgradesFeature({
          membership: parts.meshContext(manifest).membership,
          roster: parts.nodes,
          caughtUp: parts.meshContext(manifest).caughtUp,
          now: () => clock.now(),
          deviceRemarks: async () => [],
          clock,
          logger: silentLogger,
          host: hostOf(root) as Host,
          rootClient: (() => hostOf(root)) as RootClientFactory,
          hasRoot: () => true,
          boardOf: () => undefined,
          isSimulated: false,
          runningVersion: root.version,
          watchPackages: () => () => {},
          packages: {
            installed: async () => ({ path: "", sha256: "0".repeat(64) }),
            // A simulated package file contains only its version.
            read: async (path) => ({ version: files.text(path), architecture: "arm64" }),
          },
          files: files.of(machine.id),
          documents,
          nodes: {
            self: machine.id,
            nameOf: (node) => world.machine(node)?.name ?? node,
            all: () => world.machines.map(({ id }) => id),
            isAlive: (node) => node === machine.id || membership.member(node)?.state === "alive",
          },
          apiUrl: () => "",
          isReady: async () => defectOf(root, this.defects, machine) === undefined,
          operations,
          calls: procedures,
          signatures: users.forNode(),
          trust: parts.meshContext(manifest).trust,
          ownEdits,
          random: seededRandom(1),
          confirm: async () => {},
        });
        this.#upgrades.set(machine, upgrades);
        return [upgrades];
      };
    }
  }

  /** @param options `unstarted`: how many of the last machines stay off, and so have no documents yet */
  static async start(members: number, seed: number, { unstarted = 0 } = {}): Promise<UpgradeWorld> {
    const determinism = beDeterministic();
    const world = await World.create({ seed, members, strangers: 0, conditions: LINKS }, determinism);
    const upgrades = new UpgradeWorld(world, determinism);
    for (const machine of world.machines.slice(0, members - unstarted)) machine.start();
    await upgrades.pass(15_000);
    return upgrades;
  }

  end(): void {
    this.#determinism.restore();
  }

  get machines(): readonly SimulatedMachine[] {
    return this.world.machines;
  }

  /** Each machine's version, in machine order. */
  get versions(): readonly string[] {
    return [...this.roots.values()].map(({ version }) => version);
  }

  async pass(durationMs: number): Promise<void> {
    for (let passedMs = 0; passedMs < durationMs; passedMs += 1_000) {
      await this.world.clock.advance(1_000);
      this.onSecond();
    }
  }

  async until(what: string, isSo: () => boolean, withinMs = 300_000): Promise<void> {
    for (let passedMs = 0; !isSo(); passedMs += 1_000) {
      if (passedMs >= withinMs) throw new Error(`Not within ${withinMs} ms: ${what}`);
      await this.pass(1_000);
    }
  }

  /** Uploads a version at one machine, and installs it everywhere. */
  async upgradeTo(version: string, at: SimulatedMachine, rollout: Partial<Rollout> = {}): Promise<string> {
    const context: CallContext = contextOf("ada");
    const content = (async function* () {
      yield Buffer.from(version);
    })();
    const [upload] = this.#upgrades.get(at)?.uploads ?? [];
    await this.#finish(
      upload?.run({ fileName: "new.deb" }, { bytes: version.length, content }, context) ?? Promise.reject(),
    );
    const input = { healthyWithinMs: 60_000, ...rollout, password: "correct horse battery" };
    const started = at.peer?.core.procedures.call(startUpgrade, input, context);
    return (await this.#finish(started ?? Promise.reject())).id;
  }

  /** Calls a procedure as an admin. */
  call<Definition extends ProcedureDefinition>(
    at: SimulatedMachine,
    procedure: Definition,
    input: z.input<Definition["input"]>,
  ) {
    return this.#finish(
      at.peer?.core.procedures.call(procedure, input as never, contextOf("ada")) ?? Promise.reject(),
    );
  }

  /** The operation as a running peer sees it. */
  view(id: string): OperationView | undefined {
    const someone = this.machines.find(({ isRunning }) => isRunning);
    return someone?.peer?.core.operations.list({ limit: 10 }).items.find((each) => each.id === id);
  }

  async #finish<T>(work: Promise<T>): Promise<T> {
    let isSettled = false;
    const done = work.finally(() => {
      isSettled = true;
    });
    done.catch(() => undefined);
    while (!isSettled) await this.world.clock.advance(100);
    return done;
  }
}

function defectOf(
  root: SimulatedRoot,
  defects: ReadonlyMap<string, Defect>,
  { name }: SimulatedMachine,
): Defect | undefined {
  return defects.get(`${root.version} on ${name}`);
}

/** As much of a host as upgrades use. */
function hostOf(root: SimulatedRoot) {
  return {
    facts: async () => facts,
    installedPeer: () => root.installedPeer(),
    upgradePeer: (upgrade) => root.upgradePeer(upgrade),
    keepPeer: (id) => root.keepPeer(id),
    returnPeer: (id) => root.returnPeer(id),
    installedSystem: async () => ({
      operatingSystem: "",
      kernel: "",
      hasSecond: false,
      heldPackages: [] as string[],
      upgrade: null,
    }),
  } as Partial<Host & UpgradeClient>;
}
