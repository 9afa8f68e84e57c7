import { isDeepStrictEqual } from "node:util";
import type { BackupPart, PartRestoreRequest } from "@pi-controller/feature/backup";
import {
  inRecoveryOrder,
  partTasks,
  RecoveryRun,
  type RecoveryRunComponents,
  stepId,
  type Task,
  type TaskSource,
} from "@pi-controller/feature/recovery";
import { errorCode, errorMessage, sleep } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import type { SavedParts, Suspended } from "../format/mesh-content.ts";
import { UNTRIED } from "./limits.ts";
import type { Finding } from "./verdict.ts";

const RETRY_DELAYS_MS = [250, 500, 1_000];
/** A feature may publish a change a moment after it has acknowledged it. */
const SETTLE_DELAYS_MS = [250, 1_000, 4_000];
/** The founding of the mesh has restored these, so anything that differs is a fault. */
const FOUNDING_PARTS: readonly string[] = ["users", "settings"];

export interface TryPartsComponents extends RecoveryRunComponents {
  readonly parts: () => readonly BackupPart[];
  /** What this peer holds of the parts that wait for a lost node's machine, by the part's name. */
  readonly waitingParts: () => SavedParts;
}

type TrialRestoreRequest = PartRestoreRequest & { readonly suspended?: Suspended | undefined };

interface ReadPart {
  readonly part: BackupPart;
  readonly saved: unknown;
  readonly request: PartRestoreRequest;
}

/** Restores the saved parts into this peer, and then lists everything that is not as it was saved. */
export async function tryParts(
  components: TryPartsComponents,
  all: SavedParts,
  request: TrialRestoreRequest,
): Promise<Finding[]> {
  const { findings, read } = readParts(components.parts(), all, request);
  const tried = read.filter(({ part }) => !Object.hasOwn(UNTRIED, part.name));
  const waiting = components.waitingParts();
  const refusals = await restore(
    components,
    tried.filter(({ part: { name } }) => !FOUNDING_PARTS.includes(name) && !(name in waiting)),
  );
  const compareAll = async (): Promise<Finding[]> => {
    const found: Finding[] = [];
    for (const each of tried) found.push(...(await differencesOf(each, waiting)));
    return found.map((each) => ({ ...each, ...refusals.get(stepId({ name: each.part }, each.name ?? "")) }));
  };
  let differences = await compareAll();
  for (const delayMs of SETTLE_DELAYS_MS) {
    if (differences.every(isFinal)) break;
    await sleep(components.clock, delayMs);
    differences = await compareAll();
  }
  return [...findings, ...differences];
}

function isFinal({ isOperation, isTooLarge, refusal }: Finding): boolean {
  return refusal !== undefined || isOperation === true || isTooLarge === true;
}

function readParts(
  parts: readonly BackupPart[],
  all: SavedParts,
  { suspended, ...request }: TrialRestoreRequest,
) {
  const { secrets = [] } = request;
  const findings: Finding[] = Object.keys(all)
    .filter((name) => !parts.some((part) => part.name === name))
    .map((part) => ({ part, problem: "No feature restores it" }));
  const read: ReadPart[] = [];
  for (const part of inRecoveryOrder(parts).filter(({ name }) => all[name] !== undefined)) {
    const { data: saved, error } = part.schema.safeParse(all[part.name]);
    if (error !== undefined) {
      const field = error.issues[0]?.path.join(".");
      findings.push({ part: part.name, problem: `The saved data is invalid${field ? ` at ${field}` : ""}` });
      continue;
    }
    read.push({ part, saved, request: { ...request, suspects: suspended?.[part.name] ?? [] } });
    const needed = new Set(part.secrets?.neededBy(saved));
    const missing = [...needed].filter((digest) => !secrets.some((each) => each.digest === digest)).length;
    if (missing > 0) {
      const problem = `The backup lacks ${missing} of its secrets. Check that the nodes that hold them are up`;
      findings.push({ part: part.name, problem });
    }
  }
  return { findings, read };
}

type Refusals = Map<string, Pick<Finding, "problem" | "refusal">>;

/** @returns the last error of each step that has failed, by its id */
async function restore(components: RecoveryRunComponents, parts: readonly ReadPart[]): Promise<Refusals> {
  const refusals: Refusals = new Map();
  const watched = (part: BackupPart, task: Task): Task => ({
    ...task,
    async run() {
      const id = stepId(part, task.key);
      refusals.delete(id);
      await task.run().catch((error: unknown) => {
        const field = error instanceof MeshError ? error.details.fields?.[0]?.field : undefined;
        refusals.set(id, {
          refusal: { code: errorCode(error) ?? "INTERNAL", field },
          problem: errorMessage(error),
        });
        throw error;
      });
    },
  });
  const sources = parts.map(
    ({ part, request, saved }): TaskSource => ({
      name: part.name,
      tasks: async () =>
        (await partTasks(part, saved, request))
          .filter(({ subject }) => subject === undefined)
          .map((task) => watched(part, task)),
    }),
  );
  await new RecoveryRun(components, { sources, retryDelaysMs: RETRY_DELAYS_MS }).run();
  return refusals;
}

async function differencesOf({ part, request, saved }: ReadPart, waiting: SavedParts): Promise<Finding[]> {
  try {
    if (part.compare === undefined || part.name in waiting) {
      const isSame = haveSameItems(saved, waiting[part.name] ?? (await part.save()));
      return isSame ? [] : [{ part: part.name, problem: "It came back different" }];
    }
    return (await part.compare(saved, request)).differences.map((difference) => ({
      part: part.name,
      name: difference.name,
      ...("problem" in difference
        ? { problem: difference.problem, isTooLarge: difference.isTooLarge }
        : {
            problem: `It still differs (${difference.change})`,
            isOperation: difference.operationSubject !== undefined,
          }),
    }));
  } catch (error) {
    return [{ part: part.name, problem: errorMessage(error) }];
  }
}

/** Compares JSON data. A list may have come back in another order. */
function haveSameItems(saved: unknown, restored: unknown): boolean {
  const [one, other] = JSON.parse(JSON.stringify([saved, restored])) as unknown[];
  if (!Array.isArray(one) || !Array.isArray(other)) return isDeepStrictEqual(one, other);
  return (
    one.length === other.length && one.every((item) => other.some((each) => isDeepStrictEqual(item, each)))
  );
}
