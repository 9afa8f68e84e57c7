// Runs this node's steps of operations on apps.
import { type StepContext, StepFailure } from "@pi-controller/operations";
import { MeshError } from "@pi-controller/schema";
import type { BackupReader } from "../backup/backup-reader.ts";
import type { MoveSteps } from "../move/move-steps.ts";
import { prepareRestore, type RestoreComponents } from "../move/restore-step.ts";
import type { AppRecord } from "../records.ts";
import type { StepInput, StepName } from "../step-inputs.ts";
import type { Changes } from "./changes.ts";
import type { Removal } from "./removal.ts";
import type { Supervisor } from "./supervisor.ts";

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
    const { moves, preparation, removal, tasks } = components;
    this.#components = components;
    this.#handlers = {
      "apps.setup": (_, { report, signal }) => tasks.run({ kind: "setup" }, { signal, onProgress: report }),
      "apps.prepare": this.#firstStep((input, step) => preparation.forDeployment(input, step)),
      "apps.prepare-undo": this.#firstStep((input, step) => preparation.forUndo(input, step)),
      "apps.prepare-kept": this.#firstStep((input, step) => preparation.forKeptData(input, step)),
      "apps.prepare-restore": this.#firstStep((input, step) => prepareRestore(components, input, step)),
      "apps.prepare-move": this.#firstStep((input, step) => moves.prepare(input, step)),
      "apps.hold": this.#firstStep((input, step) => moves.hold(input, step)),
      "apps.receive": this.#exclusive((input, step) => moves.receive(input, step)),
      "apps.hand-over": this.#exclusive((input, step) => moves.handOver(input, step)),
      "apps.apply": this.#lastStep((input, step) => this.#apply(input, step)),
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

  /** Rolls back what the operation has left unfinished here, and starts the app again if it still belongs here. */
  async undo({ operation, signal }: StepContext): Promise<void> {
    const { apps, waitUntilSynced, supervisor } = this.#components;
    await waitUntilSynced(signal);
    for (const [name] of apps.all()) {
      if (this.#operationOn(name) !== operation) continue;
      try {
        await apps.exclusively(name, async () => {
          if (this.#operationOn(name) === operation) await this.#rollBack(name);
          await supervisor.adjust(name);
        });
      } catch (error) {
        throw this.#failureOf("undo", name, error);
      } finally {
        await supervisor.refresh();
      }
    }
  }

  /** For a node that was away when its operation ended. Call it inside `LocalApps.exclusively`. @returns whether it did */
  async rollBackIfOver(name: string): Promise<boolean> {
    const operation = this.#operationOn(name);
    if (operation === undefined || !this.#isOver(operation)) return false;
    await this.#rollBack(name);
    return true;
  }

  #rollBack(name: string): Promise<void> {
    this.#components.moves.endExport(name);
    return this.#components.changes.rollBack(name);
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
    { acceptLoss, name, test }: StepInput<"apps.back-up">,
    { signal }: StepContext,
  ): Promise<void> {
    const { backups, recordToBackUp } = this.#components;
    const record = recordToBackUp(name);
    if (record === undefined)
      throw new MeshError("FAILED_PRECONDITION", `This node does not run app ${name}`);
    await backups.backUp(record, { acceptLoss, signal, test });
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
    const isUndone = this.#components.apps.get(app).change !== undefined;
    const outcome = isUndone ? "The app goes back to how it was. " : "";
    const advice =
      step === "apps.apply" ? `${outcome}See what it wrote with: pictl apps logs ${app}` : undefined;
    // The helper, Docker or another node may be restarting.
    const retryable = error.code === "UNAVAILABLE" && step !== "apps.back-up";
    return new StepFailure(this.#components.apps.maskOf(app)(error.message), { advice, retryable });
  }
}

interface Named {
  readonly name: string;
}
type Work<Input> = (input: Input, step: StepContext) => Promise<void>;
