// Runs the hand-written commands against a fake mesh.
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import type { CommandEnvironment, Mesh, Terminal } from "@pi-controller/cli-kit";
import { testTerminal } from "@pi-controller/cli-kit/testing";
import type { ProcedureDefinition } from "@pi-controller/procedures/contract";
import { onTestFinished } from "vitest";
import { cli } from "../cli/index.ts";

type Input = Record<string, unknown>;

export const KITCHEN = `12D3KooW${"k".repeat(44)}`;
export const PORCH = `12D3KooW${"p".repeat(44)}`;
const NODES = new Map([
  [KITCHEN, "kitchen"],
  [PORCH, "porch"],
]);

export interface FakeCliOptions {
  readonly terminal?: Partial<Terminal>;
  readonly env?: NodeJS.ProcessEnv;
}

/** @param answers by the name of the procedure. They get inputs that have passed its schema */
export function fakeCli(
  answers: Readonly<Record<string, (input: Input) => unknown>>,
  { env = {}, terminal: overrides }: FakeCliOptions = {},
) {
  const { notes, printed, terminal } = testTerminal(overrides);
  const calls: { name: string; input: Input }[] = [];
  const mesh = {
    async call({ input: schema, name }: ProcedureDefinition, given: unknown) {
      const input = JSON.parse(JSON.stringify(schema.parse(given))) as Input;
      calls.push({ name, input });
      const answer = answers[name];
      if (answer === undefined) throw new Error(`Unexpected call of ${name}`);
      return await answer(input);
    },
    names: {
      id: async (_kind: string, text: string) =>
        [...NODES].find(([, name]) => name === text)?.[0] ?? `id of ${text}`,
      labels: async () => NODES,
    },
  } as unknown as Mesh;
  const environment: CommandEnvironment = { env, terminal, withMesh: (_context, use) => use(mesh) };
  return {
    calls,
    run: async (verb: string, ...args: string[]) =>
      (await cli.customCommands?.[`apps ${verb}`]?.run(args, environment)) ?? 0,
    inputOf: (name: string) => calls.findLast((call) => call.name === name)?.input,
    stdout: () => printed.join(""),
    stderr: () => notes.join(""),
  };
}

/** Creates a folder that is removed after the test. @param files their texts, by path @returns its path */
export function folderWith(name: string, files: Readonly<Record<string, string>>): string {
  const root = mkdtempSync(join(tmpdir(), "apps-cli-"));
  onTestFinished(() => rmSync(root, { recursive: true }));
  const folder = join(root, name);
  mkdirSync(folder);
  for (const [path, text] of Object.entries(files)) {
    mkdirSync(dirname(join(folder, path)), { recursive: true });
    writeFileSync(join(folder, path), text);
  }
  return folder;
}
