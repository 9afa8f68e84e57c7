import { listFolder } from "../actions/folders.ts";
import { UNIT_FOLDER, UNIT_MARK } from "../actions/systemd.ts";
import type { RootAccess } from "../root-access.ts";
import { parseEnvironmentFile, splitWords, unitCommand, unitSetting } from "./unit-file.ts";

/** In systemd's order of precedence. */
const UNIT_FOLDERS = [
  "/run/systemd/transient",
  UNIT_FOLDER,
  "/usr/local/lib/systemd/system",
  "/usr/lib/systemd/system",
];
/** K3s' installer calls its unit `k3s`, `k3s-agent` or `k3s-$INSTALL_K3S_NAME`. Older k3s-ansible used `k3s-node`. */
const UNIT_NAME = /^k3s[\w.:+-]*\.service$/;

/** A systemd unit that runs a K3s which Pi-Controller did not install. */
export interface ForeignUnit {
  readonly name: string;
  readonly program: string;
  readonly command: "server" | "agent";
  /** The arguments after the command. Like the variables, they may contain secrets. */
  readonly args: readonly string[];
  readonly variables: Readonly<Record<string, string>>;
}

/** Finds the units that run a K3s server or agent, except our own. There are several after a change of role. */
export async function findForeignUnits(access: RootAccess): Promise<readonly ForeignUnit[]> {
  const paths = new Map<string, string>();
  for (const folder of UNIT_FOLDERS) {
    for (const name of await listFolder(access, folder)) {
      if (UNIT_NAME.test(name) && !paths.has(name)) paths.set(name, `${folder}/${name}`);
    }
  }
  const units: ForeignUnit[] = [];
  for (const [name, path] of paths) {
    const text = await readWithDropIns(access, name, path);
    if (text.startsWith(UNIT_MARK)) continue;
    const variables = await readVariables(access, text);
    const [program = "", ...words] = unitCommand(text, variables);
    const command = words.find((word) => word === "server" || word === "agent");
    if (!/(^|\/)k3s[^/]*$/.test(program) || command === undefined) continue;
    units.push({ name, program, command, variables, args: words.toSpliced(words.indexOf(command), 1) });
  }
  return units;
}

async function readWithDropIns(access: RootAccess, name: string, path: string): Promise<string> {
  const folder = `${UNIT_FOLDER}/${name}.d`;
  const dropIns = (await listFolder(access, folder)).filter((file) => file.endsWith(".conf"));
  const texts: string[] = [];
  for (const file of [path, ...dropIns.map((dropIn) => `${folder}/${dropIn}`)]) {
    texts.push((await access.read(file)) ?? "");
  }
  const specifiers: Readonly<Record<string, string>> = {
    n: name,
    N: name.replace(/\.service$/, ""),
    "%": "%",
  };
  // The empty line ends a command whose last line has a backslash.
  return texts.join("\n\n").replaceAll(/%([nN%])/g, (_, letter: string) => specifiers[letter] ?? "");
}

/** Files override `Environment`, wherever they are listed. */
async function readVariables(access: RootAccess, unit: string): Promise<Readonly<Record<string, string>>> {
  const texts = unitSetting(unit, "Environment").flatMap(splitWords);
  for (const file of unitSetting(unit, "EnvironmentFile")) {
    texts.push((await access.read(file.replace(/^-/, ""))) ?? "");
  }
  return parseEnvironmentFile(texts.join("\n"));
}
