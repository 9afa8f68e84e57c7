import { hash } from "node:crypto";
import { setImmediate } from "node:timers/promises";
import { canonicalJson, defineCollection, type WritableDocument } from "@pi-controller/document";
import type { SelfReportSigner } from "@pi-controller/mesh";
import {
  type Clock,
  Emitter,
  type Logger,
  PatientChecks,
  Subscriptions,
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
  /** Called once when this peer learns that a node runs on several machines. */
  readonly onFound: (duplicate: Duplicate) => void;
  /** Time that members agree on, in ms since 1970. */
  readonly now: () => number;
  readonly clock: Clock;
  readonly logger: Logger;
}

export type Duplicates = ReturnType<typeof createDuplicates>;

/**
 * Which nodes run on several machines at once, and what was decided about that. Any member may write into the mesh
 * document, so both count only as far as they are proven: the one by the node's key, the other by an admin.
 */
export function createDuplicates(components: DuplicatesComponents) {
  const { mesh, signer, isSigned, onFound, now, clock, logger } = components;
  const proofs = () => mesh().collection(duplicatedIdentitiesCollection);
  const decisions = () => mesh().collection(dismissedMachinesCollection);
  const changes = new Emitter<void>((error) =>
    logger.error({ error }, "A listener to duplicated identities failed"),
  );
  const duplicates = new Map<NodeId, Duplicate>();
  /** By the run that has to go; verified. */
  const dismissals = new Map<string, Dismissal>();
  /** Of dismissals whose signer may not be known here yet. */
  const checks = new PatientChecks<Dismissal>({ clock, look: lookLater });
  /** Records that were looked at: what they say does not change. */
  const read = new WeakSet<object>();
  const subscriptions = new Subscriptions();

  async function start(): Promise<void> {
    subscriptions.add(proofs().observe(lookLater), decisions().observe(lookLater));
    await look();
  }

  async function stop(): Promise<void> {
    subscriptions.end();
    checks.stop();
  }

  /** Calls back when a node was found on several machines, or something was decided. */
  function observe(listener: () => void): Unsubscribe {
    return changes.on(listener);
  }

  /** Undefined while the node runs once, and after it was decided which machine it is. */
  function of(node: NodeId): Duplicate | undefined {
    const found = duplicates.get(node);
    return found?.machines.some(({ run }) => dismissals.has(run)) ? undefined : found;
  }

  function dismissalsOf(node: NodeId): readonly Dismissal[] {
    return [...dismissals.values()].filter((dismissal) => dismissal.node === node);
  }

  /** Takes proof that a node runs twice, and tells the mesh. What proves nothing is left out. */
  function report(node: NodeId, signs: readonly SignOfLife[]): void {
    if (!take(node, signs)) return;
    changes.emit();
    proofs()
      .put(node, { id: node, signs: [...signs] })
      .catch((error: unknown) =>
        logger.warn({ error, node }, "Could not tell the mesh that a node runs on two machines"),
      );
  }

  /** Takes a decision that came another way than by the document. */
  async function adopt(others: readonly Dismissal[]): Promise<void> {
    for (const dismissal of others) {
      if (dismissals.has(dismissal.run) || !(await isGood(dismissal))) continue;
      await decisions().put(dismissal.run, dismissal);
    }
    await look();
  }

  /**
   * Keeps one machine as the node. @param sign as `CallContext.signIntent`
   *
   * @throws MeshError FAILED_PRECONDITION when the node runs once, INVALID_ARGUMENT for a run that is none of the machines'
   */
  async function keep(
    node: NodeId,
    run: string,
    sign: (digest: string, validForMs: number) => Promise<string>,
  ): Promise<void> {
    const duplicate = of(node);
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
      await decisions().put(machine.run, { ...decision, signature });
    }
    await look();
  }

  function lookLater(): void {
    look().catch((error: unknown) =>
      logger.warn({ error }, "Could not check what is said of duplicated identities"),
    );
  }

  async function look(): Promise<void> {
    let isChanged = false;
    let checked = 0;
    for (const dismissal of decisions().all()) {
      if (dismissals.has(dismissal.run) || !checks.isDue(dismissal)) continue;
      // Any member may write many, genuine or not: the machine goes on with all else meanwhile.
      if (++checked % CHECKED_IN_ONE_TURN === 0) await setImmediate();
      if (await isGood(dismissal)) {
        dismissals.set(dismissal.run, dismissal);
        isChanged = true;
      } else checks.failed(dismissal);
    }
    for (const record of proofs().all()) {
      if (read.has(record)) continue;
      read.add(record);
      if (++checked % CHECKED_IN_ONE_TURN === 0) await setImmediate();
      if (take(record.id, record.signs)) isChanged = true;
    }
    if (isChanged) changes.emit();
  }

  /** @returns whether it is news */
  function take(node: NodeId, signs: readonly SignOfLife[]): boolean {
    const known = of(node);
    if (known !== undefined && isSame(known.signs, signs)) return false;
    const machines = overlapOf(signer, node, signs);
    if (machines === undefined || machines.some(({ run }) => dismissals.has(run))) return false;
    // Each member that notices has its own proof of the same two: one is enough that says where both are.
    const isKnown =
      known?.machines.every(({ run }) => machines.some((machine) => machine.run === run)) ?? false;
    if (isKnown && countPlaced(known?.machines) >= countPlaced(machines)) return false;
    const duplicate = { node, machines, signs };
    duplicates.set(node, duplicate);
    if (known === undefined) onFound(duplicate);
    return true;
  }

  async function isGood({ signature, ...decision }: Dismissal): Promise<boolean> {
    return isSigned(signature, dismissalDigest(decision), decision.node);
  }

  return { name: "duplicated identities", start, stop, observe, of, dismissalsOf, report, adopt, keep };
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
  return hash("sha256", canonicalJson({ kind: "dismissed machine", run, node, keep, decidedAt }));
}
