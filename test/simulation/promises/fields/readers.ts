// The product's readers, each run up to the request that it would send.
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import type { Command } from "@pi-controller/cli/commands";
import type { CustomCommand, Mesh } from "@pi-controller/cli-kit";
import { testTerminal } from "@pi-controller/cli-kit/testing";
import { MeshError } from "@pi-controller/schema";
import { onTestFinished } from "vitest";
import { parseCommandLine } from "../../../../packages/cli/src/command-line.ts";
import { Problems } from "../../../../packages/cli/src/home/problems.ts";
import { readHome } from "../../../../packages/cli/src/home/read-home.ts";
import { type Field, fieldsOf, type InputFields } from "../../../../packages/cli/src/input/fields.ts";
import { readInput } from "../../../../packages/cli/src/input/read-input.ts";
import { findCommand } from "../../../../packages/cli/src/tree/find-command.ts";
import type { Input } from "./cases.ts";

export const NODE = `12D3KooW${"a".repeat(44)}`;

const names = {
  id: async (_kind: string, text: string) => text,
  labels: async () => new Map<string, string>(),
  reservation: async (id: string) => ({ id, token: null }),
};

const known = new Map<Command, InputFields>();

export function flagsOf(command: Command): Field[] {
  const fields = known.get(command) ?? fieldsOf(command);
  known.set(command, fields);
  return [...fields.positional, ...fields.flags];
}

/** The input of a generated command, in which no field is required. @param stdin for `-f -` */
export async function readGenerated(command: Command, argv: readonly string[], stdin = ""): Promise<Input> {
  const fields = flagsOf(command).map((field) => ({ ...field, isRequired: false }));
  const { common, flags, words } = parseCommandLine(argv, fields);
  const { terminal } = testTerminal({ readInput: async () => Buffer.from(stdin) });
  return readInput(
    { flags: fields, positional: [] },
    { file: common.file, flags, words },
    { env: {}, names, terminal },
  );
}

/** The first item of a home file. */
export async function readHomeItem(text: string, path = "home.yaml"): Promise<unknown> {
  const { sections } = await readHome(
    text,
    { channelsOf: async () => [], lookup: names },
    new Problems(path),
  );
  const [item] = [...sections].flatMap(([section, items]) =>
    items.map(({ spec }) => section.write?.(spec, new Map()) ?? spec),
  );
  return item;
}

/** The first plan or change that a hand-written command asks an empty mesh for. @throws its error, if it gets no further */
export async function firstRequestOf(argv: readonly string[], stdin?: Uint8Array): Promise<Input> {
  let request: Input | undefined;
  const mesh = {
    names,
    nodes: async () => [],
    rights: async () => undefined,
    timeZone: async () => "UTC",
    upload: async (_: unknown, { fileName }: Input, { size }: Blob) => ({ name: fileName, bytes: size }),
    async call({ name }: Command, input: Input) {
      if (name.endsWith(".list")) return { items: [] };
      if (!name.endsWith(".get")) request ??= input;
      throw new MeshError("NOT_FOUND", "The mesh is empty");
    },
  } as unknown as Mesh;
  const found = findCommand(argv);
  const command = found?.command.definition as CustomCommand | undefined;
  const { terminal } = testTerminal(stdin && { isInteractive: false, readInput: async () => stdin });
  const env = { A: "1", B: "2", PICTL_PASSWORD: "correct horse battery", XDG_CONFIG_HOME: "/nonexistent" };
  await command
    ?.run(found?.args ?? [], { env, terminal, withMesh: (_, use) => use(mesh) })
    .catch((error: unknown) => {
      if (request === undefined) throw error;
    });
  if (request === undefined) throw new Error("Nothing was sent");
  return request;
}

/** A function of the page, which is a TypeScript project of its own that this one cannot refer to. */
export async function pageFunction(file: string, name: string): Promise<(...args: unknown[]) => Input> {
  const exported = (await import(join(import.meta.dirname, "../../../../ui/src", file))) as Input;
  return exported[name] as (...args: unknown[]) => Input;
}

/** @returns a function that writes a file into a temporary folder with an awkward name, and returns its path */
export function fileWriter(): (name: string, content: string | Uint8Array) => string {
  const folder = mkdtempSync(join(tmpdir(), "a=b, c-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  return (name, content) => {
    const path = join(folder, name);
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, content);
    return path;
  };
}
