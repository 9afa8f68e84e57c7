import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { RecentLines } from "@pi-controller/logs/recent-lines";
import { silentLogger, startAll } from "@pi-controller/runtime";
import { expect, it, onTestFinished, vi } from "vitest";
import { loadConfig } from "./config/config.ts";
import { createPeer } from "./create-peer.ts";
// The peer loads its stages on demand. Compiling them is slow on a busy machine, so do it before the test's timeout starts.
import "./member/stage.ts";
import "./unclaimed/stage.ts";

// Unit test files share their modules, and those that an earlier file has loaded would not see the mock.
vi.hoisted(() => vi.resetModules());
vi.mock(import("@pi-controller/runtime"), async (importOriginal) => {
  const runtime = await importOriginal();
  return { ...runtime, startAll: vi.fn<typeof runtime.startAll>(runtime.startAll) };
});

/** Starts a peer and sets it up. Resolves before its member has started. */
async function foundMesh(): Promise<void> {
  const directory = mkdtempSync(join(tmpdir(), "pi-controller-peer-"));
  const argv = [
    ...["--name", "first", "--data-dir", directory, "--listen", "127.0.0.1", "--no-mdns"],
    ...["--port", "0", "--mesh-port", "0", "--board", "simulated-pi-4"],
  ];
  let code = "";
  const showPerson = (fields: object): void => {
    if ("setupCode" in fields) code = String(fields.setupCode);
  };
  const log = { recent: new RecentLines(), component: () => silentLogger, showPerson };
  const peer = await createPeer(
    await loadConfig({ argv, env: {} }),
    { log, version: "0.0.0", env: {} },
    (error) => {
      throw error;
    },
  );
  onTestFinished(async () => {
    await peer.stop();
    rmSync(directory, { recursive: true });
  });
  await peer.start(new AbortController().signal);
  await fetch(`${peer.url()}/api/v2/setup`, {
    method: "POST",
    headers: { "content-type": "application/json" },
    body: JSON.stringify({ code, meshName: "home", userName: "ada", password: "correct horse battery" }),
  });
}

function servicesOfMember(): string[] | undefined {
  const lists = vi.mocked(startAll).mock.calls.map(([services]) => services.map(({ name }) => name));
  return lists.find((names) => names.includes("card guard"));
}

// After adding a service, run this with --update, and check its place in the diff.
it("starts a member's services in the recorded order", async () => {
  await foundMesh();
  const names = await vi.waitUntil(servicesOfMember, { timeout: 20_000 });
  await expect(`${names.join("\n")}\n`).toMatchFileSnapshot("start-order.txt");
});
