import { type SecurityProceduresComponents, securityProcedures } from "@pi-controller/access";
import { type NodeProceduresComponents, nodeProcedures } from "@pi-controller/nodes";
import { MemoryNodes } from "@pi-controller/nodes/testing";
import { type GpioUseCases, pinProcedures } from "@pi-controller/pins";
import { MemoryGpio, memoryLimits } from "@pi-controller/pins/testing";
import {
  Dispatcher,
  type Implementation,
  implement,
  type Procedures,
  procedure,
} from "@pi-controller/procedures";
import { seededRandom, silentLogger, systemClock } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import * as z from "zod";
import { MemoryEvents } from "./memory-events.ts";
import { MemorySecurity } from "./memory-security.ts";
import { routeRequests } from "./route-requests.ts";
import { nodeId } from "./samples.ts";

const thing = z.object({ id: z.string(), size: z.int(), by: z.string() });
const id = z.string().regex(/^[a-z]+$/, "expected a name");

export const listThings = procedure({
  name: "things.list",
  summary: "List things",
  input: z.strictObject({ size: z.int().optional(), large: z.boolean().default(false) }),
  output: z.object({ items: z.array(thing) }),
  right: { verb: "list", resource: "jobs" },
  effect: "read",
  http: { method: "GET", path: "/api/v2/things" },
});
export const makeThing = procedure({
  name: "things.make",
  summary: "Make a thing",
  input: z.strictObject({ id, size: z.int().positive() }),
  output: thing,
  right: { verb: "update", resource: "jobs", name: "id" },
  effect: "write",
  http: { method: "PUT", path: "/api/v2/things/{id}", status: 201 },
});
export const printThing = procedure({
  name: "things.print",
  summary: "Show a thing as text",
  input: z.strictObject({ id }),
  output: z.string(),
  right: { verb: "get", resource: "jobs", name: "id" },
  effect: "read",
  isSecret: true,
  http: { method: "GET", path: "/api/v2/things/{id}/text", mediaType: "application/yaml" },
});
export const removeThing = procedure({
  name: "things.remove-it",
  summary: "Remove a thing",
  input: z.strictObject({ id, force: z.boolean().default(false) }),
  output: z.null(),
  right: { verb: "delete", resource: "jobs", name: "id" },
  effect: "destructive",
  http: { method: "DELETE", path: "/api/v2/things/{id}" },
});

const unknownWear = {
  state: "unknown",
  summary: "Monitored for less than a day: too early for an estimate.",
  disk: null,
  dailyBytes: null,
  writtenBytes: null,
  usedPercent: null,
  years: null,
} as const;

const NO_MEMBERS = { all: () => [], nameOf: (id: string) => id };

/** A member's procedures, plus a sample feature that is backed by a map and has one HTTP procedure of each kind. */
export function memoryProcedures({
  nodes = new MemoryNodes(1),
  events = new MemoryEvents(),
  security = new MemorySecurity(),
  inventory = () => ({ items: [] }),
  gpio = new MemoryGpio(),
  more = [],
}: Partial<
  { readonly gpio: GpioUseCases; readonly more: readonly Implementation[] } & NodeProceduresComponents &
    SecurityProceduresComponents
> = {}): Procedures {
  const things = new Map([["box", { id: "box", size: 3, by: "ada" }]]);
  const find = (name: string) => {
    const found = things.get(name);
    if (found === undefined) throw new MeshError("NOT_FOUND", "There is no such thing");
    return found;
  };
  const dispatcher = localDispatcher();
  if (gpio instanceof MemoryGpio) Object.assign(dispatcher, { follow: gpio.follow.bind(gpio) });
  dispatcher.add([
    ...withSamples([
      ...nodeProcedures({ clock: systemClock(), nodes, events, wear: { current: async () => unknownWear } }),
      ...securityProcedures({
        security,
        inventory,
        procedures: dispatcher,
        clock: systemClock(),
        members: NO_MEMBERS,
      }),
      ...pinProcedures(gpio),
      ...memoryLimits(),
    ]),
    implement(listThings, ({ size, large }) => ({
      items: [...things.values()].filter((each) => each.size >= (size ?? 0) && (!large || each.size > 10)),
    })),
    implement(makeThing, (made, { requester }) => {
      const it = { ...made, by: requester.userName };
      things.set(made.id, it);
      return it;
    }),
    implement(printThing, (asked) => `size: ${find(asked.id).size}\n`),
    implement(removeThing, ({ id: name, force }) => {
      if (!force && find(name).size > 10) throw new MeshError("FAILED_PRECONDITION", "It is large");
      things.delete(name);
      return null;
    }),
    ...more,
  ]);
  return dispatcher;
}

/** A dispatcher without procedures, on a node that has no others to call. */
export function localDispatcher(): Dispatcher {
  return new Dispatcher({
    network: {
      self: nodeId(0),
      request: async () => {
        throw new MeshError("UNAVAILABLE", "There is no other node");
      },
      handle: () => () => {},
    },
    nodes: {
      all: () => [nodeId(0)],
      nameOf: (node) => node,
      stateOf: () => "alive",
      observe: () => () => {},
    },
    evidence: {
      verify: async () => {
        throw new MeshError("UNAUTHENTICATED", "Nobody asks over the mesh");
      },
    },
    audit: { record() {} },
    clock: systemClock(),
    random: seededRandom(1),
    logger: silentLogger,
  });
}

/**
 * Keeps the procedures that have a sample request, which the tests of the edge send. A new procedure needs none:
 * `every-procedure.test.ts` covers it.
 */
function withSamples(implementations: readonly Implementation[]): readonly Implementation[] {
  return implementations.filter(
    ({ definition: { http, yields } }) =>
      http === undefined || yields === true || `${http.method} ${http.path}` in routeRequests,
  );
}
