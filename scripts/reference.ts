// Writes what is made of definitions: the lists of routes and commands in the manual, and what Kubernetes is taught of pins. With
// `--check` it only says whether they are as they should be.
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { stringify } from "yaml";
import { builtInNames } from "../packages/cli/src/built-in.ts";
import { type Command, commands, nouns, verbsOf } from "../packages/cli/src/commands.ts";
import { pathFields, subjectOf } from "../packages/core/procedures/src/procedure.ts";
import { setupRoutes } from "../packages/edges/http/src/routes/setup-routes.ts";
import { memberRoutes } from "../packages/edges/http/src/testing/ask.ts";
import { memorySetup } from "../packages/edges/http/src/testing/memory-acts.ts";
import { definitionFiles } from "../packages/features/kubernetes/src/definitions/index.ts";
import { repositoryRoot } from "./processes.ts";

interface DocumentedRoute {
  readonly method: string;
  readonly path: string;
  readonly summary: string;
  /** What the request takes beside its path. */
  readonly fields: readonly string[];
}

/** A route is in the first section whose expression its path matches. */
const sections: readonly (readonly [title: string, path: RegExp])[] = [
  [
    "Nodes and mesh",
    /^\/(healthz|readyz|metrics)|\/v1\/(mesh|events|pending-nodes|join-tokens|nodes(?!.*\/(gpio|i2c)))/,
  ],
  ["Clusters", /\/v1\/(clusters|operations|k3s-releases|upgrades|packages)/],
  ["Pins", /\/(gpio|i2c|spi)/],
  ["Joining a mesh", /\/v1\/(setup|enrolment)/],
  [
    "People and programs",
    /^\/root|\/v1\/(session|oidc|api-tokens|terminal-logins|client-cert|cert|users|roles|audit)/,
  ],
  ["Backups", /\/v1\/(backup|lost-nodes)/],
  ["More", /^/],
];

/** Of the tests' own procedures. */
const PLAYED = "/api/v1/things";

function documentedRoutes(): readonly DocumentedRoute[] {
  const defined = commands.flatMap((command) => (command.http === undefined ? [] : [routeOf(command)]));
  const known = new Set(defined.map(nameOf));
  const others = [...memberRoutes(), ...setupRoutes({ setup: memorySetup() })]
    .map(({ body, method, path, query, summary }) => ({
      method,
      path,
      summary,
      fields: [...fieldsOf(query), ...fieldsOf(body)],
    }))
    .filter((route) => !route.path.startsWith(PLAYED) && !known.has(nameOf(route)));
  return [...defined, ...new Map(others.map((route) => [nameOf(route), route])).values()].toSorted(
    (one, other) =>
      one.path < other.path ? -1 : one.path > other.path ? 1 : one.method < other.method ? -1 : 1,
  );
}

function routeOf(command: Command): DocumentedRoute {
  const { http, summary } = command;
  const { method = "PUT", path = "" } = http ?? {};
  const inPath = pathFields(path);
  return {
    method,
    path,
    summary,
    fields: fieldsOf(subjectOf(command)).filter((field) => !inPath.includes(field)),
  };
}

function nameOf({ method, path }: DocumentedRoute): string {
  return `${method} ${path}`;
}

function fieldsOf(schema: object | undefined): readonly string[] {
  return schema !== undefined && "shape" in schema ? Object.keys(schema.shape as object) : [];
}

function routeTables(): string {
  const routes = documentedRoutes();
  const sectionOf = (route: DocumentedRoute) => sections.find(([, path]) => path.test(route.path))?.[0];
  return sections
    .flatMap(([title]) => {
      const rows = routes.filter((route) => sectionOf(route) === title);
      if (rows.length === 0) return [];
      const lines = rows.map((route) => {
        const fields = route.fields.map((field) => `\`${field}\``).join(", ");
        return `| \`${nameOf(route)}\` | ${route.summary} | ${fields} |`;
      });
      return [`### ${title}\n\n| route | what | takes |\n|---|---|---|\n${lines.join("\n")}`];
    })
    .join("\n\n");
}

function commandTable(): string {
  const lines = nouns().map((noun) => {
    const verbs = verbsOf(noun, builtInNames()).map((verb) => `\`${verb}\``);
    return `| \`${noun}\` | ${verbs.join(", ")} |`;
  });
  return `| noun | verbs |\n|---|---|\n${lines.join("\n")}`;
}

/** Pages with a part that is made here, between two comments that readers do not see. */
const pages = [
  { file: "docs/api.md", part: "routes", make: routeTables },
  { file: "docs/cli.md", part: "commands", make: commandTable },
] as const;

function madePage({ file, make, part }: (typeof pages)[number]): string {
  const text = readFileSync(join(repositoryRoot, file), "utf8");
  const [before = "", , after] = text.split(
    new RegExp(`(?<=<!-- ${part}: npm run reference -->\\n)([^]*)(?=<!-- end -->)`),
  );
  if (after === undefined) throw new Error(`${file} has no place for ${part}`);
  return `${before}\n${make()}\n\n${after}`;
}

const files = [
  ...pages.map((page) => ({ file: page.file, made: madePage(page) })),
  ...Object.entries(definitionFiles).map(([name, objects]) => ({
    file: `crds/${name}`,
    made: `# Made by npm run reference\n${objects.map((object) => stringify(object, { lineWidth: 110, aliasDuplicateObjects: false })).join("---\n")}`,
  })),
];
const outdated = files.filter(({ file, made }) => {
  const path = join(repositoryRoot, file);
  if (existsSync(path) && readFileSync(path, "utf8") === made) return false;
  if (!process.argv.includes("--check")) writeFileSync(path, made);
  return true;
});
if (process.argv.includes("--check") && outdated.length > 0) {
  console.error(
    `Not as the definitions have it: ${outdated.map(({ file }) => file).join(", ")}. Run: npm run reference`,
  );
  process.exitCode = 1;
}
