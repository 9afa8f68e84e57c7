// Gives every resource the same methods. Each ends in the route of a procedure, and so has its rights, gate and audit record.
import { type ProcedureDefinition, requireRevision } from "@pi-controller/procedures";
import { SHALLOW } from "@pi-controller/procedures/route";
import { fieldError, MeshError, parseInput } from "@pi-controller/schema";
import * as z from "zod";
import { entityTag, revisionsOfIfMatch } from "../http/entity-tag.ts";
import { built, deferred, type ListedRoute } from "../routes/deferred-route.ts";
import {
  inTurn,
  objectKeyOf,
  peek,
  type Reading,
  type RevisionComponents,
  unlessMissing,
} from "../routes/revisions.ts";
import { overlay, type RawRequest, type Route, type RouteAnswer } from "../routes/route.ts";
import { routeNames } from "../routes/route-names.ts";
import { locating } from "./creation.ts";
import { forward, isSwitchedOn, ownDryRunOf, withDryRun } from "./dry-runs.ts";
import { Editing } from "./editing.ts";
import { type Fields, isFields } from "./merge-patch.ts";
import { namesOfResource, otherDryRuns, type Resource, resourcesAmong } from "./resources.ts";

type SaveMethod = "PATCH" | "PUT";

interface Served {
  readonly definition: ProcedureDefinition;
  readonly route: Route;
}

interface Current extends Omit<Reading, "output"> {
  readonly shown: Fields;
}

const shallow = z
  .boolean()
  .optional()
  .describe("Replace each field that is given as a whole, and take null as a value");
/** How often a PATCH starts again because an edit through another node, or another API, came in between. */
const MAX_ATTEMPTS = 4;

/** @returns the routes, in which those of resources are replaced by what is derived from them */
export function withResources(
  routes: readonly ListedRoute[],
  components: RevisionComponents,
): readonly ListedRoute[] {
  const { definitions } = components.procedures;
  const find = (name: string | undefined): Served | undefined => {
    const definition = definitions.find((each) => each.name === name);
    const operationId = definition && routeNames(definition.name).operationId;
    const route = routes.find((each) => each.operationId === operationId);
    return definition && route && { definition, route: built(route) };
  };
  const derived = new Map<string, readonly Route[]>();
  for (const resource of resourcesAmong(definitions)) {
    const [read, save, remove] = [find(resource.read), find(resource.save), find(resource.remove)];
    if (read === undefined || save === undefined) continue;
    const served = new ServedResource(components, { resource, read, save });
    derived.set(save.route.operationId, [served.saving("PUT"), served.saving("PATCH"), ...served.reading()]);
    if (remove !== undefined) derived.set(remove.route.operationId, [served.removing(remove.route)]);
    const create = find(resource.create)?.route;
    if (create !== undefined)
      derived.set(create.operationId, [locating(triable(create), read.definition, components)]);
  }
  const tried = otherDryRuns.map((name) => find(name)?.route);
  const orTried = (route: Route): Route =>
    tried.includes(route) || ownDryRunOf(route) === "body" ? triable(route) : route;
  return routes.flatMap(
    (route) => derived.get(route.operationId) ?? deferred(route, () => orTried(built(route))),
  );
}

function triable(route: Route): Route {
  return withDryRun(route, (request) => forward(route, request));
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
    const { title, within } = this.#resource;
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
        path: this.#save.route.path,
        operationId: this.#operationId("Get"),
        summary: `Show ${title}`,
        description: undefined,
        errors: ["NOT_FOUND"],
        answers: { 200: { description: "The setting", body, headers: ["ETag"] } },
        answer,
      }),
    ];
  }

  saving(method: SaveMethod): Route {
    const { route } = this.#save;
    const editing = this.#editing;
    let body: z.ZodType | undefined;
    const query = method === "PATCH" && editing.merges ? { [SHALLOW]: shallow } : {};
    return overlay(
      withDryRun(route, (request) => this.#answerSave(method, request), query),
      {
        ...(method !== route.method && { isDerived: true, method }),
        ...this.#textsOf(method),
        operationId: this.#operationId(method === "PUT" ? "Save" : "Patch"),
        ...(method === "PUT" && { headers: [...(route.headers ?? []), "If-None-Match"] }),
        get body() {
          return (body ??= editing.schemaOf(method));
        },
      },
    );
  }

  removing(route: Route): Route {
    const headers = [...new Set(["If-Match", ...(route.headers ?? [])] as const)];
    return withDryRun(overlay(route, { headers }), (request) =>
      this.#inTurn(request, (own) => forward(route, own, () => this.#requireCurrent(own, own.query))),
    );
  }

  #operationId(verb: "Get" | "Patch" | "Save"): string {
    const { noun, part } = namesOfResource(this.#resource);
    return noun + verb + part;
  }

  /** The procedure's own texts fit only its own method, and no PATCH creates anything. */
  #textsOf(method: SaveMethod): Pick<Route, "description" | "summary"> {
    const { isCreated, title } = this.#resource;
    const { description, summary, method: own } = this.#save.route;
    if (method === own && (method === "PUT" || isCreated !== true)) return { description, summary };
    if (method === "PATCH") return { summary: `Change ${title}`, description: "Takes a JSON merge patch." };
    return {
      summary: `${isCreated ? "Create or replace" : "Replace"} ${title}`,
      description: "Takes what GET returns, and removes what is left out.",
    };
  }

  async #answerSave(method: SaveMethod, request: RawRequest): Promise<RouteAnswer> {
    const { definition, route } = this.#save;
    const isShallow = isSwitchedOn(request, SHALLOW) && method === "PATCH" && this.#editing.merges;
    if (route.params !== undefined) parseInput(route.params, request.params, "path");
    const body = await request.readBody();
    const precondition = () => this.#requireNew(request, body);
    return this.#inTurn(request, (own) => {
      const save = (input: unknown, changes?: Partial<RawRequest>) => {
        const call = { ...changes?.call, ...(request.ifNoneMatch !== undefined && { precondition }) };
        const saving = { ...own, readBody: async () => input, ...changes, call };
        return forward(route, saving, async () => {
          await precondition();
          await this.#requireCurrent(saving, body, this.#resource.isCreated === true);
        });
      };
      if (!isFields(body) || isShallow) return save(body);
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
    const needsCurrent = editing.merges || editing.isUnset(body) || this.#resource.needsCurrent?.(body);
    const current = needsCurrent ? await this.#current(request, body).catch(unlessMissing) : undefined;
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
    const read = () => this.#current(request, sent, !editing.merges);
    let current = await read();
    const body = editing.isUnset(current.shown) ? editing.withoutUnset(sent) : sent;
    editing.requireSameObject(body, request.params, current.shown);
    if (editing.isUnset(body)) return this.#leaveUnset(request, current);
    editing.requireWritable(body, current.shown);
    for (let attempt = 1; ; attempt++) {
      const { patchRefusal, revision, shown } = current;
      if (patchRefusal !== undefined) throw patchRefusal;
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

  /** Checks a PUT's `If-None-Match`, which the dispatcher has limited to `*`. */
  async #requireNew(request: RawRequest, sent: unknown): Promise<void> {
    if (request.ifNoneMatch === undefined || request.method !== "PUT") return;
    const current = await this.#current(request, sent).catch(unlessMissing);
    if (current === undefined || this.#editing.isUnset(current.shown)) return;
    throw new MeshError("FAILED_PRECONDITION", `${subjectOf(request)} already exists`, {
      fields: [{ field: "If-None-Match", message: "allows only a new one" }],
    });
  }

  /** For a dry run, in which the handler may not run. */
  async #requireCurrent(request: RawRequest, sent: unknown, mayBeMissing = false): Promise<void> {
    const reading = this.#current(request, sent);
    const current = await (mayBeMissing ? reading.catch(unlessMissing) : reading);
    requireRevision(current?.revision ?? "none", subjectOf(request), {
      ifMatch: revisionsOfIfMatch(request.ifMatch),
    });
  }

  /** @param sent the body or the query @throws MeshError NOT_FOUND; PERMISSION_DENIED if it `checksRights` */
  async #current({ caller, params }: RawRequest, sent: unknown, checksRights = false): Promise<Current> {
    const read = async (which: object): Promise<Current> => {
      const lookup = { caller, params: { ...params, ...which } };
      const { output, ...facts } = await peek(this.#components, this.#read.definition, lookup, {
        checksRights,
      });
      return { shown: this.#partOf(output), ...facts };
    };
    const first = await read({});
    const namesake = isFields(sent) ? this.#resource.namesakeIn?.(sent, first.shown) : undefined;
    return namesake === undefined ? first : read(namesake);
  }

  #partOf(output: unknown): Fields {
    const { title, within } = this.#resource;
    const part = within === undefined ? output : (output as Fields | null)?.[within];
    if (isFields(part)) return part;
    throw new MeshError("NOT_FOUND", `${title.charAt(0).toUpperCase()}${title.slice(1)} is not set`);
  }
}

function subjectOf({ params }: RawRequest): string {
  return Object.values(params).join("/") || "The setting";
}
