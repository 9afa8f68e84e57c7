import { existsSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { RecentLines } from "@pi-controller/logs/recent-lines";
import { silentLogger } from "@pi-controller/runtime";
import { afterEach, beforeEach, describe, expect, it, vi } from "vitest";
import { loadConfig } from "./config/config.ts";
import { createPeer } from "./create-peer.ts";
// The peer loads its stages on demand. Compiling them is slow on a busy machine, so do it before the test's timeout starts.
import "./member/stage.ts";
import "./unclaimed/stage.ts";

let directory: string;
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), "pi-controller-peer-"));
});
afterEach(() => rmSync(directory, { recursive: true }));

describe("a peer", () => {
  it("reports no failure if it is stopped while becoming a member", async () => {
    const config = await loadConfig({
      argv: [
        ...["--name", "first", "--data-dir", directory, "--listen", "127.0.0.1", "--no-mdns"],
        ...["--port", "0", "--mesh-port", "0", "--board", "simulated-pi-4"],
      ],
      env: {},
    });
    let setupCode = "";
    const log = {
      recent: new RecentLines(),
      component: () => silentLogger,
      showPerson: (fields: object) => {
        if ("setupCode" in fields) setupCode = String(fields.setupCode);
      },
    };
    const failures: unknown[] = [];
    const peer = await createPeer(config, { log, version: "0.0.0", env: {} }, (error) =>
      failures.push(error),
    );
    await peer.start(new AbortController().signal);
    const answer = await fetch(`${peer.url()}/api/v2/setup`, {
      method: "POST",
      headers: { "content-type": "application/json" },
      body: JSON.stringify({
        code: setupCode,
        meshName: "home",
        userName: "ada",
        password: "correct horse battery",
      }),
    });
    expect(answer.status).toBe(201);
    // The boot epoch is written when the member is assembled, before any of its services start.
    await vi.waitFor(() => expect(existsSync(join(directory, "boot-epoch"))).toBe(true), {
      timeout: 20_000,
      interval: 1,
    });
    await peer.stop();
    expect(failures).toEqual([]);
    expect(existsSync(join(directory, "trust.db"))).toBe(true);
  });
});
