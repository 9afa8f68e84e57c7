// Compares `If-Match` for the changes whose handlers do not. This module is loaded by the first request that needs it.
import type { Gateway, GatewayCallOptions } from "@pi-controller/access";
import {
  type CallFacts,
  type ProcedureDefinition,
  type Procedures,
  type Requester,
  requireRevision,
} from "@pi-controller/procedures";
import { MeshError } from "@pi-controller/schema";
import { noRevision, revisionOf, revisionsOfIfMatch } from "../http/entity-tag.ts";
import type { RawRequest } from "./route.ts";

export interface RevisionComponents {
  readonly gateway: Pick<Gateway, "contextOf">;
  readonly procedures: Pick<Procedures, "call" | "definitions">;
}

interface Change {
  readonly definition: ProcedureDefinition;
  readonly request: RawRequest;
}

export interface Reading extends Pick<CallFacts, "patchRefusal"> {
  readonly output: unknown;
  readonly revision: string | undefined;
}

/** Runs the tasks of one key in order, and keeps nothing for a key that is idle. */
class Turns {
  readonly #latest = new Map<string, Promise<unknown>>();

  async run<T>(key: string, task: () => Promise<T>): Promise<T> {
    const result = this.#latest.get(key)?.then(task, task) ?? task();
    this.#latest.set(key, result);
    try {
      return await result;
    } finally {
      if (this.#latest.get(key) === result) this.#latest.delete(key);
    }
  }
}

const turnsOfPeers = new WeakMap<object, Turns>();

/**
 * Runs a change after the earlier ones of its object. Handlers wait between their check of the revision and their write, so
 * another change could get in between.
 *
 * @param task gets the request to pass on, which does not wait again
 */
export function inTurn<T>(
  { gateway }: RevisionComponents,
  { definition, request }: Change,
  task: (request: RawRequest) => Promise<T>,
): Promise<T> {
  if (request.hasTurn === true) return task(request);
  const turns = turnsOfPeers.get(gateway) ?? new Turns();
  turnsOfPeers.set(gateway, turns);
  return turns.run(objectKeyOf(definition, request), () => task({ ...request, hasTurn: true }));
}

/**
 * Makes a change that has an `If-Match`. Such changes of one object take turns, so that only one of two with the same tag succeeds.
 *
 * @throws MeshError FAILED_PRECONDITION if the tag is stale, or if there is nothing to compare it with; as `dispatch`
 */
export function changeIfCurrent<T>(
  components: RevisionComponents,
  change: Change,
  dispatch: (options: GatewayCallOptions) => Promise<T>,
): Promise<T> {
  const { definition, request } = change;
  const precondition = async () => {
    await request.call?.precondition?.();
    if (definition.isRevised !== true) await requireCurrent(components, change);
  };
  return inTurn(components, change, () => dispatch({ precondition }));
}

/** Identifies the object of a request. */
export function objectKeyOf({ http }: ProcedureDefinition, { params }: Pick<RawRequest, "params">): string {
  return JSON.stringify([http?.path, params]);
}

/**
 * Reads what a request is about to change. The caller needs no right to that, so the result must not be shown.
 *
 * @param options.checksRights reads with the caller's own rights instead, for a result that the caller may get to see
 * @throws MeshError as the procedure
 */
export async function peek(
  { gateway, procedures }: RevisionComponents,
  definition: ProcedureDefinition,
  { caller, params }: Pick<RawRequest, "caller" | "params">,
  { checksRights = false }: { readonly checksRights?: boolean } = {},
): Promise<Reading> {
  const facts: CallFacts = {};
  const context = gateway.contextOf(caller, { tell: (told) => Object.assign(facts, told) });
  // Some handlers need the requester's class, and its login.
  const requester = checksRights
    ? context.requester
    : (Object.create(context.requester, { refusal: { value: () => undefined } }) as Requester);
  const output = await procedures.call(definition, params, { ...context, requester });
  const part = definition.http?.revisedPart?.(output);
  return {
    output,
    patchRefusal: facts.patchRefusal,
    revision: part === undefined ? facts.revision : revisionOf(part),
  };
}

/** For `catch`. @throws any error but NOT_FOUND */
export function unlessMissing(error: unknown): undefined {
  if (!(error instanceof MeshError) || error.code !== "NOT_FOUND") throw error;
}

/** The tag may be that of the request's own path, or of the object that a command such as `/rules/{name}/enable` belongs to. */
async function requireCurrent(
  components: RevisionComponents,
  { definition, request }: Change,
): Promise<void> {
  const path = definition.http?.path ?? "";
  const paths = [path, path.replace(/\/[^/{]+$/, "")];
  const reads = components.procedures.definitions.filter(
    ({ http, isRevised }) =>
      http?.method === "GET" &&
      paths.includes(http.path) &&
      (isRevised === true || http.revisedPart !== undefined),
  );
  if (reads.length === 0) throw noRevision();
  const ifMatch = revisionsOfIfMatch(request.ifMatch);
  let revision = "none";
  for (const read of reads) {
    revision = (await peek(components, read, request).catch(unlessMissing))?.revision ?? "none";
    if (ifMatch?.includes(revision) === true) return;
  }
  requireRevision(revision, Object.values(request.params).join("/") || "The setting", { ifMatch });
}
