// The page of all routes: one table for each contract in the catalog, and one for the routes that have no procedure.
import { contracts } from "../../packages/catalog/src/contracts.ts";
import { definitionsOf } from "../../packages/client/src/definitions.ts";
import { type Definition, definitions } from "../../packages/client/src/procedures.ts";
import {
  type ChangeKind,
  pathFields,
  type Right,
  subjectOf,
} from "../../packages/core/procedures/src/procedure.ts";
import type { OpenApiDocument } from "../../packages/edges/http/src/openapi/document.ts";
import { setupRoutes } from "../../packages/edges/http/src/routes/setup-routes.ts";
import { memberRoutes } from "../../packages/edges/http/src/testing/ask.ts";
import { resources } from "../../packages/edges/http/src/testing/catalog-resources.ts";
import { memorySetup } from "../../packages/edges/http/src/testing/memory-acts.ts";
import { schemaLinks } from "./api-schemas.ts";
import { code, codeList, page, prose, section, table, titleOf } from "./markdown.ts";

interface DocumentedRoute {
  readonly method: string;
  readonly path: string;
  readonly summary: string;
  readonly isInternal?: true | undefined;
  /** The fields of its query and body. */
  readonly fields: readonly string[];
  readonly access: "public" | "authenticated" | Right;
  readonly changes?: ChangeKind | undefined;
  /** The rights that it needs when a field of its input is true, by that field. */
  readonly conditionalRights: Readonly<Record<string, Right>>;
}

const INTRODUCTION = `Every route of the REST API. [API](api.md) has examples and the conventions, and [API schemas](api-schemas.md) explains the fields.

- **Needs** is the [right](rights.md) that the caller must have. "Login" means any user, and "nothing" means that no login is needed. Some
  requests need more, depending on what they ask for: submitting a job also needs the right to run commands.
- **Changes** names the kind of [sensitive change](../concepts/rights.md#sensitive-changes) that it makes, if any.
- **Takes** gives the fields other than those in the path. They go in the query for \`GET\` and \`DELETE\`, and in the body otherwise.
- **Internal** routes serve only the page, other nodes or the installer. They may change, and \`/api/v2/openapi.json\` leaves them out.
- The routes below \`/api/v2/file-items/\` are internal too. They serve \`pictl export\` and \`pictl apply\`, with the rights of each kind, and are not listed here.
- Lists of sessions and tokens show your own. Add \`?all=true\` to see everybody's, if you have that right.
- [Streams](../guides/streams.md), such as \`/api/v2/device-changes\`, answer with server-sent events.
- The routes below \`/api/class/\` call your apps and reach their objects. They are not listed here.`;

/** The prefix of the procedures that exist only in the tests of the HTTP edge. */
const TEST_ROUTES = "/api/v2/things";

export function routesPage(document: OpenApiDocument): string {
  const features = Object.entries(contracts).map(([name, contract]) => {
    const routes = definitionsOf({ contract }).flatMap((definition) => routesOf(definition, document));
    return { title: titleOf(name), routes };
  });
  const sections = [...features, { title: "Logins, setup and other routes", routes: plainRoutes() }]
    .filter(({ routes }) => routes.length > 0)
    .map(({ title, routes }) => section(title, tableOf(routes, document)));
  return page("Routes", INTRODUCTION, resourcesSection(), ...sections);
}

function resourcesSection(): string {
  const paths = resources.map(
    ({ save }) => definitions.find(({ name }) => name === save)?.http?.path ?? save,
  );
  const note =
    "With `?shallow=true`, a `PATCH` whose query has that field does not merge nested objects. The others also need the right to read.";
  return section(
    "Resources",
    `These all take \`GET\`, \`PUT\` and \`PATCH\`: ${codeList(paths.toSorted())}. ${note}`,
  );
}

/** A procedure that saves a resource has several routes. */
function routesOf(definition: Definition, { paths }: OpenApiDocument): readonly DocumentedRoute[] {
  const route = routeOf(definition);
  const resource = resources.find(({ save }) => save === definition.name);
  if (resource === undefined) return [route];
  const read = definitions.find(({ name }) => name === resource.read && resource.within !== undefined);
  const methods = [
    ...(read === undefined ? [] : [{ ...routeOf(read), path: route.path }]),
    { ...route, method: "PUT" },
    { ...route, method: "PATCH" },
  ];
  return methods.map((each) => ({
    ...each,
    summary: (paths[each.path]?.[each.method.toLowerCase()]?.["summary"] ?? each.summary) as string,
  }));
}

export function routeOf(definition: Definition): DocumentedRoute {
  const { method = "", path = "" } = definition.http ?? {};
  const fields = fieldsOf(subjectOf(definition)).filter((field) => !pathFields(path).includes(field));
  const { allUsersRight, withForce } = "effect" in definition ? definition : {};
  const conditionalRights = {
    ...(withForce && { force: withForce }),
    ...(allUsersRight && { all: allUsersRight }),
  };
  const changes = "changes" in definition && definition.changes !== "state" ? definition.changes : undefined;
  return {
    method,
    path,
    summary: definition.summary,
    isInternal: "effect" in definition ? definition.http?.isInternal : undefined,
    fields,
    changes,
    access: definition.right,
    conditionalRights,
  };
}

/** The routes that have no procedure. */
export function plainRoutes(): readonly DocumentedRoute[] {
  const documented = new Set(definitions.map(routeOf).map(nameOf));
  const routes = [...memberRoutes(), ...setupRoutes({ setup: memorySetup() })]
    .filter((route) => !route.path.startsWith(TEST_ROUTES) && !documented.has(nameOf(route)))
    .map((route) => ({
      ...route,
      fields: [...fieldsOf(route.query), ...fieldsOf(route.body)],
      conditionalRights: {},
    }));
  // Members and unclaimed nodes have some routes in common.
  return [...new Map(routes.map((route) => [nameOf(route), route])).values()];
}

function tableOf(routes: readonly DocumentedRoute[], { paths }: OpenApiDocument): string {
  const rows = routes.toSorted(byPathAndMethod).map((route) => {
    const operation = paths[route.path]?.[route.method.toLowerCase()];
    const { answer = "", request = "" } = operation === undefined ? {} : schemaLinks(operation);
    return [
      code(nameOf(route)),
      `${route.isInternal ? "Internal: " : ""}${prose(route.summary)}`,
      needsOf(route),
      route.changes ?? "",
      request || codeList(route.fields),
      answer,
    ];
  });
  return table(["route", "purpose", "needs", "changes", "takes", "answers"], rows);
}

function needsOf({ access, conditionalRights, fields }: DocumentedRoute): string {
  const textOf = ({ resource, verb }: Right): string => code(`${verb} ${resource}`);
  const usual =
    typeof access === "string" ? { public: "nothing", authenticated: "login" }[access] : textOf(access);
  const others = Object.entries(conditionalRights).map(
    ([field, right]) =>
      `${fields.includes(field) ? `with ${code(field)}` : "for other users"}, ${textOf(right)}`,
  );
  return [usual, ...others].join("; ");
}

/** Compares by code units, so that the order does not depend on the locale. */
function byPathAndMethod(one: DocumentedRoute, other: DocumentedRoute): number {
  if (one.path !== other.path) return one.path < other.path ? -1 : 1;
  return one.method < other.method ? -1 : 1;
}

export function nameOf({ method, path }: Pick<DocumentedRoute, "method" | "path">): string {
  return `${method} ${path}`;
}

function fieldsOf(schema: object | undefined): readonly string[] {
  return schema !== undefined && "shape" in schema ? Object.keys(schema.shape as object) : [];
}
