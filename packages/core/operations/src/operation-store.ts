import type { Unsubscribe } from "@pi-controller/runtime";
import type { NodeId } from "@pi-controller/schema";
import type { OperationsComponents } from "./components.ts";
import {
  cancellationsCollection,
  type OperationRecord,
  type OperationRun,
  operationsCollection,
  outcomesCollection,
  partKey,
  planPartsCollection,
  runsCollection,
  type StepOutcome,
} from "./records.ts";
import type { PlannedStep } from "./use-cases.ts";

export interface StoredOperation extends Omit<OperationRecord, "plan" | "parts"> {
  readonly plan: OperationRecord["plan"] & { readonly steps: readonly PlannedStep[] };
}

/** Limit on the steps' characters in one record, which may hold 64 Ki in total. */
const PART_CHARACTERS = 32 * 1024;

export class OperationStore {
  readonly #documents: OperationsComponents["documents"];
  /** Cache of assembled operations. A changed record is a new object, so entries never go stale. */
  readonly #whole = new WeakMap<OperationRecord, StoredOperation>();
  /** The last record seen of each operation that has ended. */
  readonly #ended = new WeakMap<StoredOperation, OperationRun>();

  constructor(documents: OperationsComponents["documents"]) {
    this.#documents = documents;
  }

  /** @returns undefined also while parts of the plan are still missing */
  get(id: string): StoredOperation | undefined {
    const record = this.#documents.mesh.collection(operationsCollection).get(id);
    return record === undefined ? undefined : this.#wholeOf(record);
  }

  /** Ordered by id, and therefore by creation time. */
  all(): readonly StoredOperation[] {
    const records = this.#documents.mesh.collection(operationsCollection).all();
    return records.flatMap((record) => this.#wholeOf(record) ?? []);
  }

  run(id: string): OperationRun | undefined {
    return this.#documents.mesh.collection(runsCollection).get(id);
  }

  /**
   * Like `run`, but an operation that was seen to end stays ended. The claim of a coordinator that had not heard of the
   * end can win the merge, and the record then lacks the end until the next coordinator writes it again.
   */
  settledRun(operation: StoredOperation): OperationRun | undefined {
    const run = this.run(operation.id);
    if (run !== undefined && hasEnded(run)) this.#ended.set(operation, run);
    return this.#ended.get(operation) ?? run;
  }

  cancellation(id: string) {
    return this.#documents.mesh.collection(cancellationsCollection).get(id);
  }

  /** The outcome that the step's node has recorded. */
  outcome(operation: string, { id, node }: { readonly id: string; readonly node: NodeId }) {
    return this.#documents.node(node).collection(outcomesCollection).get(partKey(operation, id));
  }

  outcomes({ id, plan }: StoredOperation): ReadonlyMap<string, StepOutcome> {
    const found = new Map<string, StepOutcome>();
    for (const step of plan.steps) {
      const outcome = this.outcome(id, step);
      if (outcome !== undefined) found.set(step.id, outcome);
    }
    return found;
  }

  /** @param check runs in the same transaction, and aborts it by throwing */
  async add({ plan, ...record }: StoredOperation, check: () => void): Promise<void> {
    const { steps, ...head } = plan;
    const parts = partsOf(steps);
    await this.#documents.mesh.transact((transaction) => {
      check();
      transaction.put(operationsCollection, record.id, { ...record, plan: head, parts: parts.length });
      for (const [index, part] of parts.entries()) {
        transaction.put(planPartsCollection, partKey(record.id, index), { steps: [...part] as never });
      }
    });
  }

  async remove(id: string): Promise<void> {
    await this.#documents.mesh.transact((transaction) => {
      const parts = transaction.get(operationsCollection, id)?.parts ?? 0;
      for (let index = 0; index < parts; index++) transaction.delete(planPartsCollection, partKey(id, index));
      transaction.delete(cancellationsCollection, id);
      transaction.delete(runsCollection, id);
      transaction.delete(operationsCollection, id);
    });
  }

  /**
   * Updates the coordinators' record.
   *
   * @param change receives the current record
   */
  async changeRun(id: string, change: (run: OperationRun | undefined) => OperationRun): Promise<void> {
    await this.#documents.mesh.transact((transaction) =>
      transaction.put(runsCollection, id, change(transaction.get(runsCollection, id))),
    );
  }

  /** Calls back with the ids of operations that have changed in the mesh document. */
  observe(listener: (ids: readonly string[]) => void): readonly Unsubscribe[] {
    const { mesh } = this.#documents;
    const tell = (changes: readonly { readonly id: string }[]) =>
      listener(changes.map(({ id }) => id.split("/")[0] ?? id));
    return [
      mesh.collection(operationsCollection).observe(tell),
      mesh.collection(planPartsCollection).observe(tell),
      mesh.collection(cancellationsCollection).observe(tell),
      mesh.collection(runsCollection).observe(tell),
    ];
  }

  #wholeOf(record: OperationRecord): StoredOperation | undefined {
    const known = this.#whole.get(record);
    if (known !== undefined) return known;
    const collection = this.#documents.mesh.collection(planPartsCollection);
    const steps: PlannedStep[] = [];
    for (let index = 0; index < record.parts; index++) {
      const part = collection.get(partKey(record.id, index));
      if (part === undefined) return undefined;
      steps.push(...part.steps);
    }
    const { parts: _parts, plan, ...rest } = record;
    const whole = { ...rest, plan: { ...plan, steps } };
    this.#whole.set(record, whole);
    return whole;
  }
}

function partsOf(steps: readonly PlannedStep[]): readonly (readonly PlannedStep[])[] {
  const parts: PlannedStep[][] = [[]];
  let characters = 0;
  for (const step of steps) {
    const { length } = JSON.stringify(step);
    if (characters > 0 && characters + length > PART_CHARACTERS) {
      parts.push([]);
      characters = 0;
    }
    parts.at(-1)?.push(step);
    characters += length;
  }
  return parts;
}

export function hasEnded(run: OperationRun | undefined): boolean {
  return (run?.end ?? null) !== null;
}

interface About {
  readonly plan: Pick<StoredOperation["plan"], "subject">;
}

export function isSameSubject({ plan: { subject } }: About, other: About): boolean {
  return subject.type === other.plan.subject.type && subject.id === other.plan.subject.id;
}
