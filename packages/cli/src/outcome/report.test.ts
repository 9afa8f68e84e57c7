import { testTerminal } from "@pi-controller/cli-kit/testing";
import type { OperationView } from "@pi-controller/operations/contract";
import { describe, expect, it } from "vitest";
import type { Command } from "../commands.ts";
import { commandNamed } from "../tree/tree.ts";
import { type Reporting, report } from "./report.ts";

const NODE = "12D3KooWBeijxU46Bb9Y4FzMVMUXBYWzeSE8xbMhy2G9Lr2qXzTo";
const operation: OperationView = {
  id: "01JBAAAAAAAAAAAAAAAAAAAAAA",
  kind: "clusters.create",
  title: "Create cluster home",
  subject: { type: "cluster", id: "home" },
  state: "running",
  progress: 0,
  by: "mona",
  createdAt: "2026-12-01T00:00:00.000Z",
  endedAt: null,
  steps: [],
  remarks: [],
  problem: null,
  cancellable: true,
  coordinator: NODE,
};
const ended = (state: OperationView["state"]) => ({ ...operation, state, endedAt: operation.createdAt });
const plan = { cluster: "home", version: "v1.37.2+k3s1", datastore: "sqlite", nodes: [], volumes: [] };

/** @param later the mesh's answer to any further request */
async function reported(line: string, output: unknown, later?: unknown, options: Partial<Reporting> = {}) {
  const { notes, printed, terminal } = testTerminal();
  const client = {
    call: async () => later,
  } as unknown as Reporting["client"];
  const names = { labels: async () => new Map([[NODE, "porch"]]), simulated: async () => [] };
  const reporting = { client, names, terminal, format: undefined, waits: true, skippedQuestion: false };
  const code = await report(commandNamed(line)?.definition as Command, output, { ...reporting, ...options });
  return { code, stdout: printed.join(""), stderr: notes.join("") };
}

describe("exit code 1 for a response that reports a failure", () => {
  it.each([
    [
      "clusters create",
      { ...plan, canStart: false, operation: { ...operation, state: "planned" } },
      "Cannot start",
    ],
    [
      "pins stop-all",
      { mesh: [], nodes: [], unconfirmed: [NODE], unprotected: [] },
      "porch has not confirmed",
    ],
    [
      "pins stop",
      { mesh: [], nodes: [], unconfirmed: [], unprotected: [], unsafe: [NODE] },
      "porch keeps trying",
    ],
    ["backups replace-node", { reservations: 0, problems: ["GPIO17 is taken"] }, "GPIO17 is taken"],
    [
      "backups restore-part",
      { changes: [{ name: "bob", state: "impossible", problem: "gone" }] },
      "bob: gone",
    ],
    ["backups create-target", { hostKey: "SHA256:x", target: null }, "--host-key 'SHA256:x'"],
    ["nodes provision", { hostKey: "SHA256:x", operation: null }, "Nothing was done yet"],
    [
      "mesh address set",
      { address: "192.0.2.1", nodes: [{ name: "porch", state: "off" }] },
      "no node can serve it",
    ],
    ["updates offline install", ended("failed"), "Failed"],
  ])("%s", async (line, output, message) => {
    expect(await reported(line, output)).toMatchObject({ code: 1, stderr: expect.stringContaining(message) });
  });
});

it("says first what an emergency stop has done to the outputs", async () => {
  const summary = "The outputs of porch are in their safe state.";
  const answer = { summary, unsaved: [NODE], mesh: [], nodes: [], unconfirmed: [], unprotected: [] };
  expect(await reported("pins stop", answer)).toMatchObject({
    code: 0,
    stderr: expect.stringMatching(`^${summary}`),
  });
});

it("lists the devices that an emergency stop could not turn off, and still succeeds", async () => {
  const unprotected = [
    { reservation: "", node: NODE, nodeName: "porch", resource: "i2c-1:0x20", name: "relays" },
  ];
  expect(
    await reported("pins stop-all", { mesh: [], nodes: [], unconfirmed: [], unprotected }),
  ).toMatchObject({
    code: 0,
    stderr: expect.stringContaining("may still be on: i2c-1:0x20 (relays) on porch"),
  });
});

it("points out the simulated nodes of an operation and of its plan", async () => {
  const step = {
    id: "a",
    node: NODE,
    nodeName: "porch",
    title: "Prepare",
    after: [],
    state: "done",
    progress: 1,
  };
  const steps = [{ ...step, message: null, problem: null, startedAt: null, endedAt: null }];
  const simulated = async (ids: readonly string[]) => ids.map((id) => ({ id, name: "porch" }));
  const names = { labels: async () => new Map<string, string>(), simulated };
  for (const each of [ended("done"), { ...operation, state: "planned" }]) {
    const output = { ...plan, canStart: true, operation: { ...each, steps } };
    const { stderr } = await reported("clusters create", output, undefined, { names });
    expect(stderr).toContain("Simulated, not real hardware: porch");
  }
});

describe("background work", () => {
  it("of a backup includes its trial restore, unless --no-wait is given", async () => {
    const started = { id: "1", trial: { state: "running" } };
    const later = { items: [{ id: "1", trial: { state: "failed", problem: "damaged" } }] };
    expect(await reported("backups create", started, later)).toMatchObject({
      code: 1,
      stderr: expect.stringContaining("damaged"),
    });
    expect(await reported("backups create", started, later, { waits: false })).toMatchObject({ code: 0 });
  });

  it("of a node that shares its version is awaited", async () => {
    const later = { sharing: { state: "failed", reason: "The disk is full" } };
    await expect(reported("updates offline share", null, later)).rejects.toThrow("The disk is full");
    expect(await reported("updates offline share", null, { sharing: null })).toMatchObject({ code: 0 });
  });

  it("of an operation is awaited with -o json too, which prints its final state", async () => {
    const { code, stdout } = await reported("updates offline install", operation, ended("failed"), {
      format: "json",
    });
    expect(code).toBe(1);
    expect(JSON.parse(stdout)).toMatchObject({ state: "failed" });
  });

  it("of a cancellation succeeds only if the operation ends as cancelled", async () => {
    expect(await reported("operations cancel", ended("cancelled"))).toMatchObject({ code: 0 });
    expect(await reported("operations cancel", ended("done"))).toMatchObject({ code: 1 });
  });
});

it("prints the warnings of a cluster's plan when its creation starts", async () => {
  const output = { ...plan, canStart: true, operation: { ...operation, remarks: ["Warning: boiler."] } };
  const { stderr } = await reported("clusters create", output, ended("done"));
  expect(stderr).toContain("Warning: boiler.");
});
