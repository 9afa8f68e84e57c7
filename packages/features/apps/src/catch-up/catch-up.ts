// Deploys the apps for this node's labels without a user. See "Catching up" in the README.
import type { StepContext } from "@pi-controller/operations";
import { backoffMs, errorMessage, Reconciler, SingleTimer } from "@pi-controller/runtime";
import { HOUR_MS, MeshError } from "@pi-controller/schema";
import { runningOperation } from "../deploy/app-operations.ts";
import type { Changes } from "../node/changes.ts";
import type { NodeComponents } from "../node/components.ts";
import { copyIn, pinsOf } from "../node/local-apps.ts";
import type { NodePlanner } from "../node/node-planner.ts";
import type { Preparation } from "../node/preparation.ts";
import type { Steps } from "../node/steps.ts";
import type { Supervisor } from "../node/supervisor.ts";
import { requireAccepted } from "../plan/requirements.ts";
import { type AppRecord, copyOn, type Invitation } from "../records.ts";
import { fetchBundle, sourcesOf } from "./sources.ts";

const POLL_MS = 10_000;
const RETRY = { initialMs: 30_000, maximumMs: HOUR_MS, jitterFraction: 0.2 };
/** About a day's worth. */
export const MAX_ATTEMPTS = 30;
/** One stolen member could show this node an old record. Two that answer include an honest one. */
const WITNESSES = 2;

export interface CatchUpComponents extends NodeComponents {
  readonly changes: Changes;
  readonly planner: NodePlanner;
  readonly preparation: Preparation;
  readonly steps: Steps;
  readonly supervisor: Supervisor;
  /** See `SupervisorComponents.hasSynced`. */
  readonly hasSynced: () => boolean;
  readonly onImagesFreed: () => void;
}

/** A revision that this node lacks. */
interface Goal {
  readonly record: AppRecord;
  readonly invitation: Invitation;
  readonly copy: string;
}

export class CatchUp {
  readonly #components: CatchUpComponents;
  readonly #passes: Reconciler;
  readonly #timer: SingleTimer;
  readonly #stopped = new AbortController();
  /** By app: the failed attempts for the invitation with that version. The time is monotonic. */
  readonly #failures = new Map<string, { version: number; count: number; retryAtMs: number }>();

  constructor(components: CatchUpComponents) {
    this.#components = components;
    this.#passes = new Reconciler(components, {
      pass: () => this.#pass(),
      failureMessage: "Could not deploy the apps for this node's labels",
      retry: RETRY,
    });
    this.#timer = new SingleTimer(components.clock, () => this.trigger());
  }

  trigger(): void {
    if (this.#components.registry.invitations.hasAny()) this.#passes.trigger();
  }

  async stop(): Promise<void> {
    this.#stopped.abort();
    this.#passes.stop();
    await this.#passes.settled();
    this.#timer.cancel();
  }

  async #pass(): Promise<void> {
    const { clock, hasSynced, registry } = this.#components;
    if (!hasSynced()) return;
    let nextMs = Infinity;
    for (const { name } of registry.all()) {
      const goal = this.#goalOf(name);
      if (goal === undefined || this.#passes.isStopped) continue;
      if (this.#retryAtMs(goal) <= clock.monotonic() && this.#isReady(goal)) await this.#attempt(goal);
      nextMs = Math.min(nextMs, this.#retryAtMs(goal));
    }
    if (nextMs === Infinity) this.#timer.cancel();
    else this.#timer.set(Math.max(nextMs - clock.monotonic(), POLL_MS));
  }

  #goalOf(name: string): Goal | undefined {
    const { apps, nodes, registry } = this.#components;
    const [record, invitations] = [registry.get(name), registry.invitations];
    // A revision that does not start cannot be checked, and so could not be rolled back.
    if (record?.state !== "running") return undefined;
    const [invitation, copy] = [invitations.openFor(record), registry.copyOn(record, nodes.self)];
    const { committed, current, failedInvitation, fenced } = apps.get(name);
    if (invitation === undefined || copy === undefined || failedInvitation === invitation.version)
      return undefined;
    const { digest, number } = current?.record.revision ?? {};
    const hasCopy = copyIn(committed, nodes.self) === copy && fenced?.isDeleted !== true;
    if (hasCopy && digest === record.revision.digest && number === record.revision.number) return undefined;
    return { record, invitation, copy };
  }

  #retryAtMs({ invitation: { name, version } }: Goal): number {
    const failures = this.#failures.get(name);
    return failures?.version === version ? failures.retryAtMs : 0;
  }

  #isReady({ record }: Goal): boolean {
    const { apps, documentSync, nodes, ports, registry } = this.#components;
    const { change, current, departure } = apps.get(record.name);
    const hasFiles = current?.record.revision.digest === record.revision.digest;
    // The roster can only keep a node from starting, which covers a label that was removed without a signature.
    const isListed = registry.invitations.listedFor(record).includes(nodes.self);
    return (
      (isListed || copyOn(record, nodes.self) !== undefined) &&
      documentSync.syncedPeers.size >= Math.min(WITNESSES, nodes.all().length - 1) &&
      (change ?? departure) === undefined &&
      !ports.isTakingOver() &&
      (hasFiles || sourcesOf(this.#components, record, nodes.self).length > 0) &&
      runningOperation(this.#components, record.name) === undefined
    );
  }

  async #attempt(goal: Goal): Promise<void> {
    const { apps, logger, onImagesFreed, registry, supervisor } = this.#components;
    const { copy: digest, name, version } = goal.invitation;
    const { statuses } = registry.invitations;
    try {
      if (await apps.exclusively(name, () => this.#deploy(goal)))
        await statuses.publish(name, { applied: { digest, version } });
    } catch (error) {
      if (this.#stopped.signal.aborted) return;
      const reason = apps.maskOf(name)(errorMessage(error));
      const problem = `${this.#noteFailure(goal) ? "It will try again" : "It has given up"}: ${reason}`;
      logger.warn({ app: name, reason }, "Could not deploy an app for this node's labels");
      await statuses.publish(name, { failed: { digest, version, problem } });
    }
    supervisor.trigger();
    onImagesFreed();
  }

  /** @returns whether there will be another attempt */
  #noteFailure({ invitation: { name, version } }: Goal): boolean {
    const { clock, random } = this.#components;
    const before = this.#failures.get(name);
    const count = before?.version === version ? before.count + 1 : 1;
    const isLast = count >= MAX_ATTEMPTS || this.#goalOf(name) === undefined;
    const retryAtMs = isLast ? Infinity : clock.monotonic() + backoffMs(count, RETRY, random);
    this.#failures.set(name, { version, count, retryAtMs });
    return !isLast;
  }

  /** @returns false if a newer decision has arrived meanwhile */
  async #deploy(goal: Goal): Promise<boolean> {
    const { apps, changes, steps, supervisor } = this.#components;
    const { name, version } = goal.invitation;
    if (!(await this.#isStillWanted(goal)) || apps.get(name).change !== undefined) return false;
    const step = this.#newStep();
    try {
      await this.#prepare(goal, step);
      // A download can take hours.
      if (!(await this.#isStillWanted(goal))) return false;
      await changes.apply(name, step);
      return true;
    } catch (error) {
      step.signal.throwIfAborted();
      // The rollback forgets the secrets of the new revision.
      const reason = apps.maskOf(name)(errorMessage(error));
      // Each further attempt would interrupt the app, and set its data aside once more.
      if (apps.get(name).change?.hasBegun === true) await apps.update(name, { failedInvitation: version });
      throw new MeshError("FAILED_PRECONDITION", reason);
    } finally {
      if (!step.signal.aborted && (await steps.rollBackIfOver(name))) await supervisor.adjust(name);
    }
  }

  /** @throws MeshError FAILED_PRECONDITION if the deployment is up for review, as after a theft */
  async #isStillWanted({ copy, invitation, record }: Goal): Promise<boolean> {
    const { registry } = this.#components;
    await registry.adopt();
    const now = this.#goalOf(record.name);
    if (now?.invitation.version !== invitation.version || now.copy !== copy) return false;
    if (await registry.invitations.isSigned(record.name)) return true;
    throw new MeshError("FAILED_PRECONDITION", "The app's last deployment is up for review");
  }

  async #prepare({ copy, invitation, record }: Goal, step: StepContext): Promise<void> {
    const { apps, nodes, planner, preparation } = this.#components;
    const { imagesVersion, saveData, undo } = invitation;
    const { name, revision } = record;
    const { committed, current, previous } = apps.get(name);
    const hasUndone = current?.record.revision.number === revision.number;
    if (undo !== null && !hasUndone && previous?.record.revision.number === revision.number)
      return preparation.forUndo({ name, record, ...undo }, step, copy);
    const bundle =
      current?.record.revision.digest === revision.digest
        ? current.bundle
        : await fetchBundle(this.#components, record, step.signal);
    const { composeFiles, files, profiles } = bundle;
    const { plan } = await planner.offer({
      name,
      composeFiles,
      files,
      profiles,
      web: revision.web,
      isDeployed: true,
    });
    requireAccepted([plan], (node) => nodes.nameOf(node));
    // The other nodes' digests are not signed, so a stolen one could name an old image.
    const choice = {
      known: Object.values(current?.images ?? {}),
      pins: current === undefined ? {} : pinsOf(current),
      takesNewest: committed !== undefined && committed.record.version < imagesVersion,
    };
    await preparation.prepare({ record, bundle }, choice, { kind: "update", record, copy, saveData }, step);
  }

  /** No operation has its id, so the supervisor rolls its change back after a crash. */
  #newStep(): StepContext {
    const { clock, logger, newId } = this.#components;
    return {
      clock,
      logger,
      operation: newId(),
      step: "catch-up",
      signal: this.#stopped.signal,
      report() {},
      ask: () =>
        Promise.reject(new MeshError("INTERNAL", "Only a step of an operation can ask another node")),
    };
  }
}
