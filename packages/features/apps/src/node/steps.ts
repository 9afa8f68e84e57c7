// Runs this node's steps of operations on apps.

import { type StepContext, StepFailure } from "@pi-controller/operations";
import { errorMessage } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import type { BackupReader } from "../backup/backup-reader.ts";
import type { MoveSteps } from "../move/move-steps.ts";
import { prepareRestore, type RestoreComponents } from "../move/restore-step.ts";
import type { AppRecord } from "../records.ts";
import type { StepInput, StepName } from "../step-inputs.ts";
import type { Changes } from "./changes.ts";
import { isHeld, type LocalApp } from "./local-apps.ts";
import type { Removal } from "./removal.ts";
import type { Supervisor } from "./supervisor.ts";

/** The old version may only crash once it meets data that the failed one has changed. */
const SETTLE_SECONDS = 10;

export interface StepsComponents extends RestoreComponents {
  readonly changes: Changes;
  readonly moves: MoveSteps;
  readonly reader: BackupReader;
  readonly removal: Removal;
  readonly supervisor: Supervisor;
  /** Resolves once this node has synchronized with the mesh, or has given up waiting. */
  readonly waitUntilSynced: (signal: AbortSignal) => Promise<void>;
  /** The record to save with an app's data; undefined if the app does not belong here. */
  readonly recordToBackUp: (name: string) => AppRecord | undefined;
  /** Called after a step that may have left an image unused. */
  readonly onImagesFreed: () => void;
}

type Handlers = {
  readonly [Name in StepName]: (input: StepInput<Name>, step: StepContext) => Promise<unknown>;
};

export class Steps {
  readonly #components: StepsComponents;
  readonly #handlers: Handlers;

  constructor(components: StepsComponents) {
    const { moves, preparation, registry, removal, tasks } = components;
    this.#components = components;
    this.#handlers = {
      "apps.setup": (_, { report, signal }) => tasks.run({ kind: "setup" }, { signal, onProgress: report }),
      "apps.prepare": this.#firstStep((input, step) => preparation.forDeployment(input, step)),
      "apps.prepare-undo": this.#firstStep((input, step) => preparation.forUndo(input, step)),
      "apps.prepare-kept": this.#firstStep((input, step) => preparation.forKeptData(input, step)),
      "apps.prepare-restore": this.#firstStep((input, step) => prepareRestore(components, input, step)),
      "apps.prepare-move": this.#firstStep((input, step) => moves.prepare(input, step)),
      "apps.copy": this.#exclusive((input, step) => moves.copy(input, step)),
      "apps.hold": this.#firstStep((input, step) => moves.hold(input, step)),
      "apps.receive": this.#exclusive((input, step) => moves.receive(input, step)),
      "apps.hand-over": this.#exclusive((input, step) => moves.handOver(input, step)),
      "apps.apply": this.#lastStep((input, step) => this.#apply(input, step)),
      "apps.invite": ({ invitation }) => registry.invitations.publish(invitation),
      "apps.remove": this.#lastStep(this.#unlessConflicting((input) => removal.remove(input))),
      "apps.restore-file": this.#lastStep((input, step) => components.reader.restore(input, step)),
      "apps.back-up": (input, step) => this.#backUp(input, step),
    };
  }

  /** @param input checked against the step's schema. @throws StepFailure without secrets */
  async run(name: StepName, input: object, step: StepContext): Promise<void> {
    await this.#components.waitUntilSynced(step.signal);
    const handler = this.#handlers[name] as (input: object, step: StepContext) => Promise<unknown>;
    await handler(input, step).catch((error: unknown) => {
      throw this.#failureOf(name, "name" in input ? String(input.name) : "", error);
    });
  }

  /**
   * Rolls back what the operation has left unfinished here, and starts the app again if it still belongs here.
   *
   * @returns a note on the app's health, if it was interrupted. @throws StepFailure, also if it is not healthy afterwards
   */
  async undo(step: StepContext): Promise<string | undefined> {
    const { apps, waitUntilSynced, supervisor } = this.#components;
    await waitUntilSynced(step.signal);
    const name = apps.all().find(([each]) => this.#operationOn(each) === step.operation)?.[0];
    if (name === undefined) return undefined;
    try {
      return await apps.exclusively(name, async () => {
        const before = apps.get(name);
        if (this.#operationOn(name) === step.operation) await this.#rollBack(name);
        await supervisor.adjust(name);
        return isHeld(before) ? this.#checkOldVersion(name, before, step) : undefined;
      });
    } catch (error) {
      throw this.#failureOf("undo", name, error);
    } finally {
      await supervisor.refresh();
    }
  }

  async #checkOldVersion(
    app: string,
    { change }: LocalApp,
    { report, signal }: StepContext,
  ): Promise<string | undefined> {
    const { apps, nodes, registry, supervisor, tasks } = this.#components;
    const [record, { current }] = [registry.get(app), apps.get(app)];
    const project = change?.adoption?.project;
    const runsHere =
      current !== undefined &&
      record?.state === "running" &&
      registry.copyOn(record, nodes.self) !== undefined;
    const waitSeconds = (project === undefined ? record : change?.record)?.waitSeconds;
    if (waitSeconds === undefined || (project === undefined && !runsHere)) return undefined;
    const subject =
      project === undefined ? `Revision ${current?.record.revision.number}` : `The project ${project}`;
    const outcome = `${subject} is back on ${nodes.nameOf(nodes.self)}`;
    report(`${outcome}. Waiting until it is healthy`);
    try {
      if (project === undefined) await supervisor.enforce(app);
      await tasks.run(
        { kind: "await-health", app, project, waitSeconds, settleSeconds: SETTLE_SECONDS },
        { signal },
      );
      return `${outcome}, and is healthy`;
    } catch (error) {
      signal.throwIfAborted();
      throw new MeshError("FAILED_PRECONDITION", `${outcome}, but is not healthy: ${errorMessage(error)}`);
    }
  }

  /** For a node that was away when its operation ended. Call it inside `LocalApps.exclusively`. @returns whether it did */
  async rollBackIfOver(name: string): Promise<boolean> {
    const operation = this.#operationOn(name);
    if (operation === undefined || !this.#isOver(operation)) return false;
    await this.#rollBack(name);
    return true;
  }

  async #rollBack(name: string): Promise<void> {
    const { apps, changes, moves } = this.#components;
    const { change } = apps.get(name);
    moves.endTransfers(name);
    try {
      await changes.rollBack(name);
    } finally {
      if (change !== undefined) await moves.giveBack(change);
    }
  }

  #operationOn(name: string): string | undefined {
    const { change, departure } = this.#components.apps.get(name);
    return (change ?? departure)?.operation;
  }

  #isOver(operation: string): boolean {
    try {
      return this.#components.operations.get(operation).endedAt !== null;
    } catch (error) {
      if (error instanceof MeshError && error.code === "NOT_FOUND") return true;
      throw error;
    }
  }

  async #apply({ handOverVersion, name }: StepInput<"apps.apply">, step: StepContext): Promise<void> {
    const { apps, changes, moves } = this.#components;
    if (handOverVersion !== undefined && apps.get(name).committed?.operation !== step.operation)
      await moves.awaitHandOver(name, handOverVersion, step);
    await changes.apply(name, step);
  }

  async #backUp(
    { releaseLastGood, name, test }: StepInput<"apps.back-up">,
    { signal }: StepContext,
  ): Promise<void> {
    const { backups, recordToBackUp } = this.#components;
    const record = recordToBackUp(name);
    if (record === undefined)
      throw new MeshError("FAILED_PRECONDITION", `This node does not run app ${name}`);
    await backups.backUp(record, { releaseLastGood, signal, test });
  }

  /** Runs a step with exclusive access to its app. */
  #exclusive<Input extends Named>(work: Work<Input>): Work<Input> {
    const { apps, supervisor } = this.#components;
    return (input, step) =>
      apps
        .exclusively(input.name, () => {
          step.signal.throwIfAborted();
          return work(input, step);
        })
        .finally(() => supervisor.trigger());
  }

  /** An operation's first step on this node. A repeated one finds its change already stored. */
  #firstStep<Input extends Named>(work: Work<Input>): Work<Input> {
    const { apps } = this.#components;
    return this.#exclusive(
      this.#unlessConflicting(async (input, step) => {
        if (apps.get(input.name).change?.operation !== step.operation) await work(input, step);
      }),
    );
  }

  /** An operation's last step. It ends once the reports show the result. */
  #lastStep<Input extends Named>(work: Work<Input>): Work<Input> {
    const { onImagesFreed, supervisor } = this.#components;
    return async (input, step) => {
      await this.#exclusive(work)(input, step);
      await supervisor.refresh();
      onImagesFreed();
    };
  }

  /** Two sides of a partition may each have started an operation. */
  #unlessConflicting<Input extends Named>(work: Work<Input>): Work<Input> {
    return async (input, step) => {
      const other = this.#operationOn(input.name) ?? step.operation;
      if (other !== step.operation && !(await this.rollBackIfOver(input.name)))
        throw new MeshError("ABORTED", `Another operation is changing app ${input.name} on this node`);
      await work(input, step);
    };
  }

  #failureOf(step: StepName | "undo", app: string, error: unknown): unknown {
    if (!(error instanceof MeshError)) return error;
    const { apps } = this.#components;
    const advice = step === "apps.apply" ? apps.maskOf(app)(adviceAfter(app, apps.get(app))) : undefined;
    // The helper, Docker or another node may be restarting.
    const retryable = error.code === "UNAVAILABLE" && step !== "apps.back-up";
    return new StepFailure(apps.maskOf(app)(error.message), { advice, retryable });
  }
}

/** Says what the rollback of a failed change will and will not bring back. */
function adviceAfter(app: string, { change, current }: LocalApp): string {
  const logs = `See what it wrote with: pictl apps logs ${app}`;
  if (change === undefined) return logs;
  if (change.kind === "move") return `The app goes back to its old node. ${logs}`;
  if (!change.hasBegun) return "Nothing was changed on this node";
  if (change.adoption)
    return `The Compose project ${change.adoption.project} is started again, but its data is not rolled back`;
  if (current === undefined) return logs;
  const { problem, saved, unsaved = [] } = change;
  const outcome = "The app goes back to its previous files and images";
  // Without a problem, the new version has not been started.
  if (problem === null) return outcome;
  if (unsaved.length > 0)
    return `${outcome}, but the data in ${unsaved.join(", ")} is not rolled back. ${logs}`;
  return `${outcome}, ${saved === null ? "but its data is not rolled back" : "with the data that it had"}. ${logs}`;
}

interface Named {
  readonly name: string;
}
type Work<Input> = (input: Input, step: StepContext) => Promise<void>;
