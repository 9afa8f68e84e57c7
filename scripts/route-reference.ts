// The tables of routes in docs/api.md: one for each contract in the catalog, and one for the routes that have no procedure.
import { contracts } from "../packages/catalog/src/contracts.ts";
import { type Definition, definitions } from "../packages/client/src/procedures.ts";
import { pathFields, subjectOf } from "../packages/core/procedures/src/procedure.ts";
import { setupRoutes } from "../packages/edges/http/src/routes/setup-routes.ts";
import { memberRoutes } from "../packages/edges/http/src/testing/ask.ts";
import { memorySetup } from "../packages/edges/http/src/testing/memory-acts.ts";

interface DocumentedRoute {
  readonly method: string;
  readonly path: string;
  readonly summary: string;
  /** The fields of its query and body. */
  readonly fields: readonly string[];
}

/** The prefix of the procedures that exist only in the tests of the HTTP edge. */
const TEST_ROUTES = "/api/v1/things";

/** @returns Markdown */
export function routeTables(): string {
  const features = Object.entries(contracts).map(([name, contract]) => {
    const exported: readonly unknown[] = Object.values(contract);
    const routes = definitions.filter((definition) => exported.includes(definition)).map(routeOf);
    return { title: titleOf(name), routes };
  });
  return [...features, { title: "Logins, setup and other routes", routes: plainRoutes() }]
    .filter(({ routes }) => routes.length > 0)
    .map(({ title, routes }) => `### ${title}\n\n${tableOf(routes)}`)
    .join("\n\n");
}

function routeOf(definition: Definition): DocumentedRoute {
  const { method = "", path = "" } = definition.http ?? {};
  const fields = fieldsOf(subjectOf(definition)).filter((field) => !pathFields(path).includes(field));
  return { method, path, summary: definition.summary, fields };
}

function plainRoutes(): readonly DocumentedRoute[] {
  const documented = new Set(definitions.map(routeOf).map(nameOf));
  const routes = [...memberRoutes(), ...setupRoutes({ setup: memorySetup() })]
    .filter((route) => !route.path.startsWith(TEST_ROUTES) && !documented.has(nameOf(route)))
    .map((route) => ({ ...route, fields: [...fieldsOf(route.query), ...fieldsOf(route.body)] }));
  // Members and unclaimed nodes have some routes in common.
  return [...new Map(routes.map((route) => [nameOf(route), route])).values()];
}

function tableOf(routes: readonly DocumentedRoute[]): string {
  const rows = routes.toSorted(byPathAndMethod).map((route) => {
    const fields = route.fields.map((field) => `\`${field}\``).join(", ");
    return `| \`${nameOf(route)}\` | ${route.summary} | ${fields} |`;
  });
  return ["| route | what | takes |", "|---|---|---|", ...rows].join("\n");
}

/** Compares by code units, so that the order does not depend on the locale. */
function byPathAndMethod(one: DocumentedRoute, other: DocumentedRoute): number {
  if (one.path !== other.path) return one.path < other.path ? -1 : 1;
  return one.method < other.method ? -1 : 1;
}

/** Turns `meshAddress` into `Mesh address`. */
function titleOf(name: string): string {
  const words = name.replaceAll(/[A-Z]/g, (letter) => ` ${letter.toLowerCase()}`);
  return words.charAt(0).toUpperCase() + words.slice(1);
}

function nameOf({ method, path }: Pick<DocumentedRoute, "method" | "path">): string {
  return `${method} ${path}`;
}

function fieldsOf(schema: object | undefined): readonly string[] {
  return schema !== undefined && "shape" in schema ? Object.keys(schema.shape as object) : [];
}
