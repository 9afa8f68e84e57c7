import { createHash } from "node:crypto";
import { setImmediate } from "node:timers/promises";
import { canonicalJson, defineCollection, type WritableDocument } from "@pi-controller/document";
import type { SelfReportSigner } from "@pi-controller/mesh";
import {
  type Clock,
  Emitter,
  type Logger,
  PatientChecks,
  type Service,
  type Unsubscribe,
} from "@pi-controller/runtime";
import {
  type Dismissal,
  dismissalSchema,
  fieldError,
  MeshError,
  type NodeId,
  type NodeMachine,
  nodeIdSchema,
  type SignOfLife,
  signOfLifeSchema,
} from "@pi-controller/schema";
import * as z from "zod";
import { overlapOf } from "./sign-of-life.ts";

/** Records that are checked in one go: some 30 ms of a Pi. */
const CHECKED_IN_ONE_TURN = 50;
/** The decision is used at once; it counts for as long as its signer has the right to make it. */
const SIGNED_FOR_MS = 1_000;

/** A node that runs on several machines at once. */
export interface Duplicate {
  readonly node: NodeId;
  readonly machines: readonly NodeMachine[];
  readonly signs: readonly SignOfLife[];
}

export interface DuplicatesComponents {
  /** Once the documents are open. */
  readonly mesh: () => WritableDocument;
  readonly signer: Pick<SelfReportSigner, "verify">;
  /** Whether somebody who may revoke the node has signed this. */
  readonly isSigned: (signature: string, digest: string, node: NodeId) => Promise<boolean>;
  /** Time that members agree on, in ms since 1970. */
  readonly now: () => number;
  readonly clock: Clock;
  readonly logger: Logger;
}

/**
 * Which nodes run on several machines at once, and what was decided about that. Any member may write into the mesh
 * document, so both count only as far as they are proven: the one by the node's key, the other by an admin.
 */
export class Duplicates implements Service {
  readonly name = "duplicated identities";
  readonly #components: DuplicatesComponents;
  readonly #changes: Emitter<void>;
  readonly #found = new Map<NodeId, Duplicate>();
  /** By the run that has to go; verified. */
  readonly #dismissals = new Map<string, Dismissal>();
  /** Of dismissals whose signer may not be known here yet. */
  readonly #checks: PatientChecks<Dismissal>;
  /** Records that were looked at: what they say does not change. */
  readonly #read = new WeakSet<object>();
  #unsubscribe: Unsubscribe | undefined;

  constructor(components: DuplicatesComponents) {
    this.#components = components;
    this.#changes = new Emitter((error) =>
      components.logger.error({ error }, "A listener to duplicated identities failed"),
    );
    this.#checks = new PatientChecks({ ...components, look: () => this.#lookLater() });
  }

  async start(): Promise<void> {
    const mesh = this.#components.mesh();
    const look = () => this.#lookLater();
    const subscriptions = [
      mesh.collection(duplicatedIdentitiesCollection).observe(look),
      mesh.collection(dismissedMachinesCollection).observe(look),
    ];
    this.#unsubscribe = () => {
      for (const unsubscribe of subscriptions) unsubscribe();
    };
    await this.#look();
  }

  async stop(): Promise<void> {
    this.#unsubscribe?.();
    this.#unsubscribe = undefined;
    this.#checks.stop();
  }

  /** Calls back when a node was found on several machines, or something was decided. */
  observe(listener: () => void): Unsubscribe {
    return this.#changes.on(listener);
  }

  /** Undefined while the node runs once, and after it was decided which machine it is. */
  of(node: NodeId): Duplicate | undefined {
    const found = this.#found.get(node);
    return found?.machines.some(({ run }) => this.#dismissals.has(run)) ? undefined : found;
  }

  dismissalsOf(node: NodeId): readonly Dismissal[] {
    return [...this.#dismissals.values()].filter((dismissal) => dismissal.node === node);
  }

  /** Takes proof that a node runs twice, and tells the mesh. What proves nothing is left out. */
  report(node: NodeId, signs: readonly SignOfLife[]): void {
    if (!this.#take(node, signs)) return;
    this.#changes.emit();
    const { logger, mesh } = this.#components;
    mesh()
      .collection(duplicatedIdentitiesCollection)
      .put(node, { id: node, signs: [...signs] })
      .catch((error: unknown) =>
        logger.warn({ error, node }, "Could not tell the mesh that a node runs on two machines"),
      );
  }

  /** Takes a decision that came another way than by the document. */
  async adopt(dismissals: readonly Dismissal[]): Promise<void> {
    const mesh = this.#components.mesh();
    for (const dismissal of dismissals) {
      if (this.#dismissals.has(dismissal.run) || !(await this.#isGood(dismissal))) continue;
      await mesh.collection(dismissedMachinesCollection).put(dismissal.run, dismissal);
    }
    await this.#look();
  }

  /**
   * Keeps one machine as the node. @param sign as `CallContext.signIntent`
   *
   * @throws MeshError FAILED_PRECONDITION when the node runs once, NOT_FOUND for a run that is none of the machines'
   */
  async keep(
    node: NodeId,
    run: string,
    sign: (digest: string, validForMs: number) => Promise<string>,
  ): Promise<void> {
    const { now } = this.#components;
    const mesh = this.#components.mesh();
    const duplicate = this.of(node);
    if (duplicate === undefined) {
      throw new MeshError("FAILED_PRECONDITION", "This node only runs on one machine");
    }
    if (!duplicate.machines.some((machine) => machine.run === run)) {
      throw fieldError("Invalid input: run", "run", "must be the run of one of the node's machines");
    }
    const decidedAt = new Date(now()).toISOString();
    for (const machine of duplicate.machines) {
      if (machine.run === run) continue;
      const decision = { run: machine.run, node, keep: run, decidedAt };
      const signature = await sign(dismissalDigest(decision), SIGNED_FOR_MS);
      await mesh.collection(dismissedMachinesCollection).put(machine.run, { ...decision, signature });
    }
    await this.#look();
  }

  #lookLater(): void {
    this.#look().catch((error: unknown) =>
      this.#components.logger.warn({ error }, "Could not check what is said of duplicated identities"),
    );
  }

  async #look(): Promise<void> {
    const mesh = this.#components.mesh();
    let isChanged = false;
    let checked = 0;
    for (const dismissal of mesh.collection(dismissedMachinesCollection).all()) {
      if (this.#dismissals.has(dismissal.run) || !this.#checks.isDue(dismissal)) continue;
      // Any member may write many, genuine or not: the machine goes on with all else meanwhile.
      if (++checked % CHECKED_IN_ONE_TURN === 0) await setImmediate();
      if (await this.#isGood(dismissal)) {
        this.#dismissals.set(dismissal.run, dismissal);
        isChanged = true;
      } else this.#checks.failed(dismissal);
    }
    for (const record of mesh.collection(duplicatedIdentitiesCollection).all()) {
      if (this.#read.has(record)) continue;
      this.#read.add(record);
      if (++checked % CHECKED_IN_ONE_TURN === 0) await setImmediate();
      if (this.#take(record.id, record.signs)) isChanged = true;
    }
    if (isChanged) this.#changes.emit();
  }

  /** @returns whether it is news */
  #take(node: NodeId, signs: readonly SignOfLife[]): boolean {
    const known = this.of(node);
    if (known !== undefined && isSame(known.signs, signs)) return false;
    const machines = overlapOf(this.#components.signer, node, signs);
    if (machines === undefined || machines.some(({ run }) => this.#dismissals.has(run))) return false;
    // Each member that notices has its own proof of the same two: one is enough that says where both are.
    const isKnown =
      known?.machines.every(({ run }) => machines.some((machine) => machine.run === run)) ?? false;
    if (isKnown && countPlaced(known?.machines) >= countPlaced(machines)) return false;
    this.#found.set(node, { node, machines, signs });
    return true;
  }

  async #isGood({ signature, ...decision }: Dismissal): Promise<boolean> {
    return this.#components.isSigned(signature, dismissalDigest(decision), decision.node);
  }
}

/** How many of them people can find. */
function countPlaced(machines: readonly NodeMachine[] = []): number {
  return machines.filter(({ urls }) => urls.length > 0).length;
}

function isSame(signs: readonly SignOfLife[], others: readonly SignOfLife[]): boolean {
  return signs.every(({ signature }, index) => signature === others[index]?.signature);
}

/** Proof that several machines run as one node: key `duplicated-identities/<node>` of the mesh document. */
const duplicatedIdentitySchema = z.object({
  id: nodeIdSchema,
  /** See `overlapOf`. */
  signs: z.array(signOfLifeSchema).length(3),
});

export const duplicatedIdentitiesCollection = defineCollection({
  name: "duplicated-identities",
  schema: duplicatedIdentitySchema,
});

/** What was decided about them: key `dismissed-machines/<run>` of the mesh document. */
export const dismissedMachinesCollection = defineCollection({
  name: "dismissed-machines",
  schema: dismissalSchema,
});

/** What an admin signs who decides it. @returns SHA-256 as 64 hexadecimal digits */
export function dismissalDigest({ run, node, keep, decidedAt }: Omit<Dismissal, "signature">): string {
  const signed = canonicalJson({ kind: "dismissed machine", run, node, keep, decidedAt });
  return createHash("sha256").update(signed).digest("hex");
}
