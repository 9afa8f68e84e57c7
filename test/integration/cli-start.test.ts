// Features: nodes, jobs
// Counts the top-level constants and functions that the bundled pictl evaluates, which decide how quickly it starts.
import { isAscii } from "node:buffer";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { compileFunction } from "node:vm";
import { testTerminal } from "@pi-controller/cli-kit/testing";
import { expect, it, onTestFinished } from "vitest";
import { run } from "../../packages/cli/src/run.ts";
import { bundleDirectory } from "../../scripts/processes.ts";
import { commandLines } from "../support/exit-codes/command-lines.ts";

/** The bundle has about 4,500. */
const MAX_FOR_ANY_COMMAND = 380;
const NO_LOGIN = { PICTL_CONFIG: "/nonexistent/config.json", PICTL_SOCKET: "/nonexistent/pictl.sock" };

const source = readFileSync(join(bundleDirectory, "cli/program.js"));
const counting = source.toString().replaceAll("switch($$){", () => "$count();switch($$){");
const program = compileFunction(`return ${counting}`, ["process", "$count"]) as (
  process: object,
  count: () => void,
) => Promise<void>;

/** Runs the bundle in this process, because hundreds of processes would take a minute. */
async function runBundle(line: string, env: NodeJS.ProcessEnv) {
  const result = { evaluated: 0, output: "" };
  const stream = { fd: 1, write: (text: string) => (result.output += text) };
  const argv = ["node", "pictl", ...line.split(" ")];
  const own = { argv, env, exitCode: 0, stdin: {}, stdout: stream, stderr: stream };
  await program(Object.setPrototypeOf(own, process) as object, () => result.evaluated++);
  expect(result.evaluated).toBeGreaterThan(0);
  return result;
}

it.each(commandLines.map(({ name }) => name))(
  "pictl %s checks its flags without evaluating other commands",
  async (name) => {
    const line = `${name} --no-such-flag`;
    const { evaluated, output } = await runBundle(line, NO_LOGIN);
    const { notes, terminal } = testTerminal();
    await run(line.split(" "), { env: NO_LOGIN, terminal });
    expect(output, "the same message as from the sources").toBe(notes.join(""));
    expect(evaluated).toBeLessThanOrEqual(MAX_FOR_ANY_COMMAND);
  },
);

it.each([
  ["get nodes", 410],
  ["run --all -- true", 420],
  ["devices list", 420],
  ["devices set lamp on", 380],
  ["apps restart wiki", 360],
  ["pins read kitchen GPIO17", 370],
  ["status", 540],
])("pictl %s evaluates at most %i declarations until a node answers", async (line, budget) => {
  let requests = 0;
  const server = createServer((_request, response) => response.writeHead(403).end(String(++requests)));
  await once(server.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => void server.close());
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const { evaluated, output } = await runBundle(line, { PICTL_URL: url, PICTL_TOKEN: "t" });
  expect(requests, output).toBeGreaterThan(0);
  expect(evaluated).toBeLessThanOrEqual(budget);
});

it("the bundle is ASCII, which Node decodes fastest", () => {
  expect(isAscii(source)).toBe(true);
});
