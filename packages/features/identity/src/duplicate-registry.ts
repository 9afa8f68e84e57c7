import { hash } from "node:crypto";
import { setImmediate } from "node:timers/promises";
import { canonicalJson, defineCollection } from "@pi-controller/document";
import type { KnownNodes } from "@pi-controller/feature";
import { SignedCollection, type SignedCollectionComponents } from "@pi-controller/feature/signed-collection";
import type { Signer } from "@pi-controller/feature/signing";
import type { SelfReportSigner } from "@pi-controller/mesh";
import { Emitter, type Service, Subscriptions, type Unsubscribe } from "@pi-controller/runtime";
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

/** Proofs verified per turn of the event loop; about 30 ms on a Pi. */
const CHECKED_IN_ONE_TURN = 50;

/** A node that runs on several machines at once. */
export interface Duplicate {
  readonly node: NodeId;
  readonly machines: readonly NodeMachine[];
  readonly signs: readonly SignOfLife[];
}

export interface DuplicateRegistryComponents extends SignedCollectionComponents {
  readonly nodes: Pick<KnownNodes, "nameOf">;
  readonly signer: Pick<SelfReportSigner, "verify">;
  /** Called once when this peer learns that a node runs on several machines. */
  readonly onFound: (duplicate: Duplicate) => void;
  /** Time that members agree on, in ms since 1970. */
  readonly now: () => number;
}

/**
 * Tracks which nodes run on several machines at once, and which machine an admin chose to keep. Any member can write to the
 * mesh document, so a record counts only with a valid signature: the node's for a proof, and an admin's for a decision.
 */
export class DuplicateRegistry implements Service {
  readonly name = "duplicated identities";
  /** Started and stopped with this service. */
  readonly decisions: SignedCollection<Dismissal>;
  readonly #components: DuplicateRegistryComponents;
  readonly #changes: Emitter<void>;
  readonly #duplicates = new Map<NodeId, Duplicate>();
  /**
   * The decisions that have been applied, by the run that has to give up the identity. A review after a theft does not reopen
   * the conflict.
   */
  readonly #dismissals = new Map<string, Dismissal>();
  /** Records are immutable, so each is verified only once. */
  readonly #seenProofs = new WeakSet<object>();
  readonly #subscriptions = new Subscriptions();

  constructor(components: DuplicateRegistryComponents) {
    const { logger, nodes } = components;
    this.#components = components;
    this.#changes = new Emitter((error) =>
      logger.error({ error }, "A listener for duplicate identities failed"),
    );
    this.decisions = new SignedCollection(components, {
      kind: "machine-decision",
      collection: dismissedMachinesCollection,
      inReview: "ends",
      digestOf: dismissalDigest,
      parse: (dismissal) => dismissal,
      keyOf: ({ run }) => run,
      rightsOf: ({ node }) => [{ verb: "revoke", resource: "nodes", name: node }],
      describe: ({ keep, node, run }) =>
        `Choice between two machines that ran as ${nodes.nameOf(node)}: run ${keep} keeps the identity and run ${run} leaves the mesh`,
      isObsolete: (dismissal) => !this.#isInProof(dismissal),
    });
  }

  async start(): Promise<void> {
    this.#subscriptions.add(
      this.#proofs().observe(() => this.#refreshInBackground()),
      this.decisions.observe(() => this.#refreshInBackground()),
    );
    await this.decisions.start();
    await this.#refresh();
  }

  async stop(): Promise<void> {
    this.#subscriptions.end();
    await this.decisions.stop();
  }

  /** Calls back when a duplicate is detected or resolved. */
  observe(listener: () => void): Unsubscribe {
    return this.#changes.on(listener);
  }

  /** Undefined if the node runs on one machine, or the conflict has been resolved. */
  of(node: NodeId): Duplicate | undefined {
    const found = this.#duplicates.get(node);
    return found?.machines.some(({ run }) => this.#dismissals.has(run)) ? undefined : found;
  }

  /** The conflicts that are still undecided. */
  all(): readonly Duplicate[] {
    return [...this.#duplicates.keys()].flatMap((node) => this.of(node) ?? []);
  }

  dismissalsOf(node: NodeId): readonly Dismissal[] {
    return [...this.#dismissals.values()].filter((dismissal) => dismissal.node === node);
  }

  /** Records proof that a node runs twice, and shares it with the mesh. Invalid proof is ignored. */
  report(node: NodeId, signs: readonly SignOfLife[]): void {
    const { logger } = this.#components;
    if (!this.#addProof(node, signs)) return;
    this.#changes.emit();
    this.#proofs()
      .put(node, { id: node, signs: [...signs] })
      .catch((error: unknown) =>
        logger.warn({ error, node }, "Could not report to the mesh that a node runs on two machines"),
      );
  }

  /** Records decisions that arrived directly from the other machine instead of through the document. */
  async adopt(others: readonly Dismissal[]): Promise<void> {
    const stored = this.#components.documents.mesh.collection(dismissedMachinesCollection);
    for (const dismissal of others) {
      if (this.#dismissals.has(dismissal.run) || (await this.decisions.problemOf(dismissal)) !== undefined)
        continue;
      await stored.put(dismissal.run, dismissal);
    }
    await this.#refresh();
  }

  /**
   * Keeps one machine as the node.
   *
   * @throws MeshError FAILED_PRECONDITION if the node runs on only one machine, INVALID_ARGUMENT for a run that belongs to
   *   none of the machines
   */
  async keep(node: NodeId, run: string, signer: Signer): Promise<void> {
    const { now } = this.#components;
    const duplicate = this.of(node);
    if (duplicate === undefined) {
      throw new MeshError("FAILED_PRECONDITION", "This node only runs on one machine");
    }
    if (!duplicate.machines.some((machine) => machine.run === run)) {
      throw fieldError("Invalid input: run", "run", "must be the run id of one of the node's machines");
    }
    const decidedAt = new Date(now()).toISOString();
    for (const machine of duplicate.machines) {
      if (machine.run === run) continue;
      await this.decisions.put({ run: machine.run, node, keep: run, decidedAt }, signer);
    }
    await this.#refresh();
  }

  #refreshInBackground(): void {
    const { logger } = this.#components;
    this.#refresh().catch((error: unknown) =>
      logger.warn({ error }, "Could not verify the records of duplicate identities"),
    );
  }

  async #refresh(): Promise<void> {
    let isChanged = false;
    let checked = 0;
    for (const dismissal of (await this.decisions.read()).inEffect) {
      if (this.#dismissals.has(dismissal.run)) continue;
      this.#dismissals.set(dismissal.run, dismissal);
      isChanged = true;
    }
    for (const record of this.#proofs().all()) {
      if (this.#seenProofs.has(record)) continue;
      this.#seenProofs.add(record);
      // Any member can write many records, genuine or not, and they must not block the event loop.
      if (++checked % CHECKED_IN_ONE_TURN === 0) await setImmediate();
      if (this.#addProof(record.id, record.signs)) isChanged = true;
    }
    if (isChanged) this.#changes.emit();
  }

  /** @returns whether the proof is valid and adds something */
  #addProof(node: NodeId, signs: readonly SignOfLife[]): boolean {
    const { onFound, signer } = this.#components;
    const known = this.of(node);
    if (known !== undefined && isSame(known.signs, signs)) return false;
    const machines = overlapOf(signer, node, signs);
    if (machines === undefined || machines.some(({ run }) => this.#dismissals.has(run))) return false;
    // Every member that notices has its own proof for the same two machines. Keep the one that locates more of them.
    const isKnown =
      known?.machines.every(({ run }) => machines.some((machine) => machine.run === run)) ?? false;
    if (isKnown && countWithUrls(known?.machines) >= countWithUrls(machines)) return false;
    const duplicate = { node, machines, signs };
    this.#duplicates.set(node, duplicate);
    if (known === undefined) onFound(duplicate);
    return true;
  }

  /** Whether a node that ignored the decision would report the conflict again. */
  #isInProof({ node, run }: Dismissal): boolean {
    const proof = this.#proofs().get(node);
    const machines = proof && overlapOf(this.#components.signer, node, proof.signs);
    return machines?.some((machine) => machine.run === run) ?? false;
  }

  #proofs() {
    return this.#components.documents.mesh.collection(duplicatedIdentitiesCollection);
  }
}

/** Counts the machines that have a URL. */
function countWithUrls(machines: readonly NodeMachine[] = []): number {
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
  backup: { omitted: "identity" },
  schema: duplicatedIdentitySchema,
});

/** Admins' decisions about duplicated identities: key `dismissed-machines/<run>` of the mesh document. */
export const dismissedMachinesCollection = defineCollection({
  name: "dismissed-machines",
  backup: { omitted: "identity" },
  schema: dismissalSchema,
});

/** The digest that the deciding admin signs. @returns SHA-256 as 64 hexadecimal digits */
export function dismissalDigest({ run, node, keep, decidedAt }: Omit<Dismissal, "signature">): string {
  return hash("sha256", canonicalJson({ kind: "dismissed machine", run, node, keep, decidedAt }));
}
