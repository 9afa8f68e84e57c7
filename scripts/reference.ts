// Generates the manual's lists of routes and commands, and the Kubernetes definitions for pins. With `--check`, it only
// reports whether they are up to date.
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { stringify } from "yaml";
import { builtInNames } from "../packages/cli/src/built-in.ts";
import { nouns, verbsOf } from "../packages/cli/src/commands.ts";
import { classRuntimeDefinition } from "../packages/features/deployments/src/runtime/definition.ts";
import { definitionFiles } from "../packages/features/kubernetes/src/definitions/index.ts";
import { repositoryRoot } from "./processes.ts";
import { routeTables } from "./route-reference.ts";

function commandTable(): string {
  const lines = nouns().map((noun) => {
    const verbs = verbsOf(noun, builtInNames()).map((verb) => `\`${verb}\``);
    return `| \`${noun}\` | ${verbs.join(", ")} |`;
  });
  return `| noun | verbs |\n|---|---|\n${lines.join("\n")}`;
}

/** Pages with a generated section between two hidden comments. */
const pages = [
  { file: "docs/api.md", part: "routes", make: routeTables },
  { file: "docs/cli.md", part: "commands", make: commandTable },
] as const;

function madePage({ file, make, part }: (typeof pages)[number]): string {
  const text = readFileSync(join(repositoryRoot, file), "utf8");
  const [before = "", , after] = text.split(
    new RegExp(`(?<=<!-- ${part}: npm run reference -->\\n)([^]*)(?=<!-- end -->)`),
  );
  if (after === undefined) throw new Error(`${file} has no marker for ${part}`);
  return `${before}\n${make()}\n\n${after}`;
}

/** The Helm chart installs the files directly in `crds`. Deployments need a cluster that the mesh created, so theirs is apart. */
const crdFiles = { ...definitionFiles, "apps/classruntimes.yaml": [classRuntimeDefinition] };

const files = [
  ...pages.map((page) => ({ file: page.file, made: madePage(page) })),
  ...Object.entries(crdFiles).map(([name, objects]) => ({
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
  console.error(`Out of date: ${outdated.map(({ file }) => file).join(", ")}. Run: npm run reference`);
  process.exitCode = 1;
}
