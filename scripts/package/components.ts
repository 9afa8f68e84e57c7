// The third-party software that a package contains, with its licences.
import { existsSync, globSync, readFileSync, realpathSync } from "node:fs";
import { dirname, join } from "node:path";
import { bundleDirectory, repositoryRoot } from "../processes.ts";
import { type Architecture, architectures } from "./architecture.ts";

export interface Component {
  readonly name: string;
  readonly version: string;
  /** An SPDX expression. */
  readonly licence: string;
  /** Its licence and notice files; empty if it ships none. */
  readonly text: string;
}

interface NpmManifest {
  readonly name: string;
  readonly version: string;
  readonly license?: string;
  /** The older form of `license`. */
  readonly licenses?: readonly { readonly type: string }[];
  readonly dependencies?: Readonly<Record<string, string>>;
  readonly optionalDependencies?: Readonly<Record<string, string>>;
}

/** The manual's dependencies that only build it. */
const BUILD_TOOLS = new Set(["@11ty/eleventy", "esbuild", "github-slugger", "markdown-it", "prismjs"]);
/** The LGPL adds permissions to this licence, and asks for a copy of both. Every Debian system has it. */
const GPL = "/usr/share/common-licenses/GPL-3";
/** It is compiled into the addon of the npm package `pigpio`. */
const PIGPIO_LIBRARY: Component = {
  name: "libpigpio",
  version: "1.78",
  licence: "Unlicense",
  text: "pigpio's C library, built from Debian's source package. Its author has put it in the public domain: https://unlicense.org\n",
};
/** `deps` is where addons keep the C libraries that they link in, such as LevelDB. */
const LICENCE_FILES = [
  "{LICENSE,LICENCE,License,license,licence,COPYING,NOTICE}*",
  "deps/**/{LICENSE,COPYING}",
];

/** For packages whose manifest names no licence. The patterns span the place where variants add clauses. */
const LICENCE_PATTERNS = {
  "BSD-2-Clause": /2\. Redistributions in binary form [^.]+\. THIS SOFTWARE IS PROVIDED/,
  "BSD-3-Clause":
    /the distribution\. 3\. Neither the name .+? written permission\. THIS SOFTWARE IS PROVIDED/,
  MIT: /Permission is hereby granted, free of charge, .+? portions of the Software\. THE SOFTWARE IS PROVIDED/,
} as const;

/**
 * Lists Node.js and the npm packages in the program that is built in dist/.
 *
 * @param dependencies as `installFor` gives them
 */
export function bundledComponents(architecture: Architecture, dependencies: string): Component[] {
  const node = join(dependencies, "node_modules", `node-linux-${architectures[architecture]}`);
  const bundled = JSON.parse(readFileSync(join(bundleDirectory, "bundled.json"), "utf8")) as string[];
  // The addons are copied whole, and the manual is built apart.
  const users = [join(dependencies, "packages/core/hardware"), join(repositoryRoot, "manual")];
  return distinctComponents([
    { ...readComponent(node), name: "Node.js" },
    PIGPIO_LIBRARY,
    ...componentsInUi(),
    ...componentsIn(bundled),
    ...dependenciesOf(users).map(readComponent),
  ]);
}

/** Sorts components by name, and keeps one of each version. */
export function distinctComponents(components: readonly Component[]): Component[] {
  const byId = new Map(components.map((each) => [`${each.name} ${each.version}`, each]));
  return [...byId].sort(([one], [other]) => one.localeCompare(other, "en")).map(([, each]) => each);
}

/** Formats an introduction and the components' licences as one text file. */
export function licenceText(introduction: string, components: readonly Component[]): string {
  const parts = components.map(
    ({ name, version, licence, text }) => `${name} ${version} (${licence})\n\n${text}`,
  );
  return [`${introduction}\n`, ...parts].join(`\n${"-".repeat(80)}\n\n`);
}

/** Reads the list that Vite writes; see `build.license` in its configuration. */
function componentsInUi(): Component[] {
  const file = join(repositoryRoot, "ui/dist/.vite/licences.json");
  const list = JSON.parse(readFileSync(file, "utf8")) as {
    name: string;
    version: string;
    identifier?: string;
    text?: string;
  }[];
  return list.map(({ identifier, name, text = "", version }) => ({
    name,
    version,
    licence: identifier ?? licenceIn(text),
    text: `${text}\n`,
  }));
}

/** Lists the npm packages that a bundle's source files belong to. @param files relative to the repository */
export function componentsIn(files: readonly string[]): Component[] {
  return distinctComponents(packagesOf(files).map(readComponent));
}

function packagesOf(files: readonly string[]): string[] {
  const directories = files.flatMap((file) => /^.*\/node_modules\/(@[^/]+\/)?[^/]+/.exec(file)?.[0] ?? []);
  return [...new Set(directories)]
    .map((directory) => join(repositoryRoot, directory))
    .filter((directory) => existsSync(join(directory, "package.json")));
}

/** The directories of the installed third-party packages that these workspace packages need, directly or not. */
function dependenciesOf(users: readonly string[]): string[] {
  const found = new Set(users.flatMap((user) => installedFor(user, join(user, "node_modules"))));
  for (const directory of found) {
    // pnpm puts a package's dependencies beside it. A name with a scope is one folder deeper.
    const parent = dirname(directory);
    const beside = parent.endsWith("node_modules") ? parent : dirname(parent);
    for (const each of installedFor(directory, beside)) found.add(each);
  }
  return [...found];
}

function installedFor(directory: string, nodeModules: string): string[] {
  const { dependencies, optionalDependencies } = readNpmManifest(directory);
  return Object.entries({ ...dependencies, ...optionalDependencies })
    .filter(([name, range]) => !range.startsWith("workspace:") && existsSync(join(nodeModules, name)))
    .filter(([name]) => !BUILD_TOOLS.has(name))
    .map(([name]) => realpathSync(join(nodeModules, name)));
}

function readComponent(directory: string): Component {
  const { name, version, license, licenses } = readNpmManifest(directory);
  const texts = globSync(LICENCE_FILES, { cwd: directory })
    .sort()
    .map((file) => readFileSync(join(directory, file), "utf8"));
  const licence = license ?? licenses?.map(({ type }) => type).join(" OR ") ?? licenceIn(texts.join("\n"));
  if (licence.startsWith("LGPL-3")) texts.push(lgplNotice(name, version), readFileSync(GPL, "utf8"));
  return { name, version, licence, text: texts.join("\n") };
}

function licenceIn(text: string): string {
  const words = text.replaceAll(/\s+/g, " ");
  const found = Object.entries(LICENCE_PATTERNS).filter(([, pattern]) => pattern.test(words));
  return found.map(([licence]) => licence).join(" AND ") || "NOASSERTION";
}

function lgplNotice(name: string, version: string): string {
  return `Pi-Controller uses this library under the GNU Lesser General Public License. \`npm pack ${name}@${version}\` fetches
it. You may replace it: change the dependency in Pi-Controller's sources, and run ./install there. The GNU General Public
License follows.
`;
}

function readNpmManifest(directory: string): NpmManifest {
  return JSON.parse(readFileSync(join(directory, "package.json"), "utf8")) as NpmManifest;
}
