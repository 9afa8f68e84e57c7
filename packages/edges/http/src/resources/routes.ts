// Gives every resource the same methods. Each ends in the route of a procedure, and so has its rights, gate and audit record.
import { DryRunPassed, type ProcedureDefinition, requireRevision } from "@pi-controller/procedures";
import { SHALLOW } from "@pi-controller/procedures/route";
import { fieldError, MeshError, parseInput } from "@pi-controller/schema";
import * as z from "zod";
import { entityTag, revisionsOfIfMatch } from "../http/entity-tag.ts";
import { inTurn, objectKeyOf, peek, type RevisionComponents, unlessMissing } from "../routes/revisions.ts";
import { type AnswerSpec, overlay, type RawRequest, type Route, type RouteAnswer } from "../routes/route.ts";
import { routeNames } from "../routes/route-names.ts";
import { Editing } from "./editing.ts";
import { type Fields, isFields } from "./merge-patch.ts";
import { type Resource, resources } from "./resources.ts";

type SaveMethod = "PATCH" | "PUT";

interface Served {
  readonly definition: ProcedureDefinition;
  readonly route: Route;
}

interface Current {
  readonly shown: Fields;
  readonly revision: string | undefined;
}

const dryRun = z.boolean().optional().describe("Only check the request, and answer 204 if nothing objects");
const shallow = z
  .boolean()
  .optional()
  .describe("Replace each field that is given as a whole, and take null as a value");
const switchSchema = z.enum(["true", "false"]).optional();
const switchesSchema = z.object({ dryRun: switchSchema, [SHALLOW]: switchSchema });
const NOTHING_CHANGED: AnswerSpec = { description: "Nothing was changed, as in a dry run", body: null };
/** How often a PATCH starts again because an edit through another node, or another API, came in between. */
const MAX_ATTEMPTS = 4;

/** @returns the routes, in which those of resources are replaced by what is derived from them */
export function withResources(routes: readonly Route[], components: RevisionComponents): readonly Route[] {
  const { definitions } = components.procedures;
  const find = (name: string | undefined): Served | undefined => {
    const definition = definitions.find((each) => each.name === name);
    const operationId = definition && routeNames(definition).operationId;
    const route = routes.find((each) => each.operationId === operationId);
    return definition && route && { definition, route };
  };
  const derived = new Map<Route, readonly Route[]>();
  for (const resource of resources) {
    const [read, save, remove] = [find(resource.read), find(resource.save), find(resource.remove)];
    if (read === undefined || save === undefined) continue;
    const served = new ServedResource(components, { resource, read, save });
    derived.set(save.route, [served.saving("PUT"), served.saving("PATCH"), ...served.reading()]);
    if (remove !== undefined) derived.set(remove.route, [served.removing(remove.route)]);
  }
  return routes.flatMap((route) => derived.get(route) ?? [route]);
}

class ServedResource {
  readonly #components: RevisionComponents;
  readonly #resource: Resource;
  readonly #read: Served;
  readonly #save: Served;
  readonly #editing: Editing;

  constructor(
    components: RevisionComponents,
    { read, resource, save }: { resource: Resource; read: Served; save: Served },
  ) {
    this.#components = components;
    this.#resource = resource;
    this.#read = read;
    this.#save = save;
    this.#editing = new Editing(resource, read.definition, save.definition);
  }

  /** The GET of a resource that a procedure returns as part of something larger. */
  reading(): Route[] {
    const { within } = this.#resource;
    if (within === undefined) return [];
    const { definition, route } = this.#read;
    const schema = (definition.output as z.ZodObject).shape?.[within] as z.ZodType;
    const body = schema instanceof z.ZodNullable ? (schema.unwrap() as z.ZodType) : schema;
    const answer = async (request: RawRequest): Promise<RouteAnswer> => {
      const whole = await route.answer(request);
      const value = this.#partOf(whole.body);
      const [revision = "none"] = revisionsOfIfMatch(whole.headers?.["etag"]) ?? [];
      return { status: 200, body: value, headers: { etag: entityTag({ value, revision }) } };
    };
    return [
      overlay(route, {
        isDerived: true,
        path: this.#save.route.path,
        operationId: `${this.#save.route.operationId}Get`,
        summary: `Show the ${within}`,
        description: undefined,
        errors: ["NOT_FOUND"],
        answers: { 200: { description: `The ${within}`, body, headers: ["ETag"] } },
        answer,
      }),
    ];
  }

  saving(method: SaveMethod): Route {
    const { route } = this.#save;
    const editing = this.#editing;
    let body: z.ZodType | undefined;
    const added: Partial<Route> = {
      isDerived: true,
      method,
      operationId: `${route.operationId}${method === "PUT" ? "Replace" : "Patch"}`,
      description:
        method === "PUT"
          ? "Takes what GET returns, and removes what is left out."
          : "Takes a JSON merge patch.",
    };
    const query = z.object({ dryRun, ...(method === "PATCH" && editing.merges && { [SHALLOW]: shallow }) });
    return overlay(withDryRun(route, query), {
      ...(method !== route.method && added),
      get body() {
        return (body ??= editing.schemaOf(method));
      },
      answer: (request) => this.#answerSave(method, request),
    });
  }

  removing(route: Route): Route {
    return overlay(withDryRun(route, z.strictObject({ ...route.query?.shape, dryRun })), {
      answer: (request) => {
        const { dryRun: _dryRun, ...query } = request.query;
        const { isDryRun } = switchesOf(request);
        return this.#inTurn({ ...request, query }, (own) => this.#forward(route, own, isDryRun));
      },
    });
  }

  async #answerSave(method: SaveMethod, request: RawRequest): Promise<RouteAnswer> {
    const { definition, route } = this.#save;
    const { isDryRun, isShallow } = switchesOf(request);
    if (route.params !== undefined) parseInput(route.params, request.params, "path");
    const body = await request.readBody();
    return this.#inTurn(request, (own) => {
      const save = (input: unknown, changes?: Partial<RawRequest>) =>
        this.#forward(route, { ...own, readBody: async () => input, ...changes }, isDryRun);
      if (!isFields(body) || (isShallow && method === "PATCH" && this.#editing.merges)) return save(body);
      const key = objectKeyOf(definition, request);
      // A retry finds another state, and so another input.
      const call = { asSent: { key, method, body, ifMatch: request.ifMatch ?? null } };
      return method === "PUT"
        ? this.#put(request, this.#editing.withoutUnset(body), (input) => save(input, { call }))
        : this.#patch(request, body, (input, ifMatch) => save(input, { call, ifMatch }));
    });
  }

  #inTurn(request: RawRequest, task: (request: RawRequest) => Promise<RouteAnswer>): Promise<RouteAnswer> {
    return inTurn(this.#components, { definition: this.#save.definition, request }, task);
  }

  async #put(
    request: RawRequest,
    body: Fields,
    save: (input: Fields) => Promise<RouteAnswer>,
  ): Promise<RouteAnswer> {
    const editing = this.#editing;
    const needsCurrent = editing.merges || editing.isUnset(body);
    const current = needsCurrent ? await this.#current(request).catch(unlessMissing) : undefined;
    editing.requireSameObject(body, request.params, current?.shown);
    if (editing.isUnset(body)) return this.#leaveUnset(request, current);
    return save(editing.replacement(body, current?.shown));
  }

  async #patch(
    request: RawRequest,
    sent: Fields,
    save: (input: Fields, ifMatch: string | undefined) => Promise<RouteAnswer>,
  ): Promise<RouteAnswer> {
    const wanted = revisionsOfIfMatch(request.ifMatch);
    const editing = this.#editing;
    // A procedure that replaces answers with all that was read here, which its own right does not reveal.
    const read = () => this.#current(request, !editing.merges);
    let current = await read();
    const body = editing.isUnset(current.shown) ? editing.withoutUnset(sent) : sent;
    editing.requireSameObject(body, request.params, current.shown);
    if (editing.isUnset(body)) return this.#leaveUnset(request, current);
    editing.requireWritable(body, current.shown);
    for (let attempt = 1; ; attempt++) {
      const { revision, shown } = current;
      this.#resource.requirePatchable?.(shown);
      const isAccepted = revision !== undefined && wanted?.includes(revision) !== false;
      try {
        return await save(editing.patched(body, shown), isAccepted ? `"${revision}"` : request.ifMatch);
      } catch (error) {
        const mayBeStale = error instanceof MeshError && error.code === "FAILED_PRECONDITION";
        if (!mayBeStale || wanted !== undefined || attempt === MAX_ATTEMPTS) throw error;
        current = await read();
        if (current.revision === revision) throw error;
      }
    }
  }

  /** A setting that is not set can be saved as it was read. Removing one takes a DELETE, which may need another right. */
  #leaveUnset(request: RawRequest, current: Current | undefined): RouteAnswer {
    const { remove, unsetBy = "" } = this.#resource;
    requireRevision(current?.revision ?? "none", "The setting", {
      ifMatch: revisionsOfIfMatch(request.ifMatch),
    });
    if (current === undefined || this.#editing.isUnset(current.shown)) return { status: 204 };
    const advice = remove === undefined ? "" : ": use DELETE to remove the setting";
    throw fieldError(`Invalid body: ${unsetBy}`, unsetBy, `must not be null${advice}`);
  }

  async #forward(route: Route, request: RawRequest, isDryRun: boolean): Promise<RouteAnswer> {
    if (!isDryRun) return route.answer(request);
    // The handler may not run, so its revision is compared here.
    const precondition = async () => {
      const reading = this.#current(request);
      const mayBeMissing = this.#resource.isCreated === true && route.method !== "DELETE";
      const current = await (mayBeMissing ? reading.catch(unlessMissing) : reading);
      const subject = Object.values(request.params).join("/") || "The setting";
      requireRevision(current?.revision ?? "none", subject, { ifMatch: revisionsOfIfMatch(request.ifMatch) });
    };
    try {
      return await route.answer({ ...request, call: { isDryRun, precondition } });
    } catch (error) {
      if (error instanceof DryRunPassed) return { status: 204, isDryRun };
      throw error;
    }
  }

  /** @throws MeshError NOT_FOUND; PERMISSION_DENIED if it `checksRights` */
  async #current(request: RawRequest, checksRights = false): Promise<Current> {
    const { output, revision } = await peek(this.#components, this.#read.definition, request, {
      checksRights,
    });
    return { shown: this.#partOf(output), revision };
  }

  #partOf(output: unknown): Fields {
    const { within } = this.#resource;
    const part = within === undefined ? output : (output as Fields | null)?.[within];
    if (isFields(part)) return part;
    throw new MeshError("NOT_FOUND", `There is no ${within ?? "such object"}`);
  }
}

function withDryRun(route: Route, query: z.ZodObject): Route {
  let answers: Route["answers"] | undefined;
  return overlay(route, {
    query,
    get answers() {
      return (answers ??= { 204: NOTHING_CHANGED, ...route.answers });
    },
  });
}

/** @throws MeshError INVALID_ARGUMENT, so that `dryRun=yes` does not make the change */
function switchesOf({ query }: RawRequest): { readonly isDryRun: boolean; readonly isShallow: boolean } {
  const switches = parseInput(switchesSchema, query, "query");
  return { isDryRun: switches.dryRun === "true", isShallow: switches[SHALLOW] === "true" };
}
