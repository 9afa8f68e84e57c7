import { existsSync, readFileSync } from "node:fs";
import { FatalError } from "../log.ts";
import type { Machine } from "../machine.ts";
import type { Options } from "./options.ts";

export interface NodeIdentity {
  readonly name: string;
  /** The first one is the node's main address. */
  readonly addresses: readonly [string, ...string[]];
}

export function nodeIdentity(options: Options, machine: Machine): NodeIdentity {
  const [first = machine.address, ...others] = options.list("node-ip");
  return {
    name: (options.text("node-name") ?? machine.hostName).toLowerCase(),
    addresses: [first, ...others],
  };
}

export function nodeLabels(options: Options): Record<string, string> {
  const pairs = options.list("node-label").map((label) => label.split("="));
  return Object.fromEntries(pairs.map(([key = "", value = ""]) => [key, value]));
}

/** Where K3s keeps its data. */
export function dataDirectory(options: Options, machine: Machine): string {
  return machine.path(options.text("data-dir") ?? "/var/lib/rancher/k3s");
}

/** The value of `--token`, or the content of `--token-file`. */
export function tokenOf(options: Options, machine: Machine): string | undefined {
  const file = options.text("token-file");
  if (file === undefined) return options.text("token");
  const path = machine.path(file);
  if (!existsSync(path)) throw new FatalError(`open ${path}: no such file or directory`);
  return readFileSync(path, "utf8").trim();
}
