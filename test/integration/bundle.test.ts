// Features: nodes, pins
import { spawnSync } from "node:child_process";
import { once } from "node:events";
import { cpSync, existsSync, writeFileSync } from "node:fs";
import { basename, join } from "node:path";
import { Worker } from "node:worker_threads";
import { afterEach, describe, expect, it } from "vitest";
import { bundleDirectory } from "../../scripts/processes.ts";
import { statusByHttps } from "../support/https-status.ts";
import { Cleanup, PeerProcess } from "../support/peer-process.ts";

/** The software PWM thread's response to a command to release a pin. */
async function answerOfThread(program: string): Promise<unknown> {
  const orders = new Int32Array(new SharedArrayBuffer(Int32Array.BYTES_PER_ELEMENT));
  const thread = new Worker(program, { workerData: { orders } });
  // oxlint-disable-next-line unicorn/require-post-message-target-origin -- a thread has no origin
  thread.postMessage({ line: 17 });
  const [answer] = await once(thread, "message");
  await thread.terminate();
  return answer;
}

const cleanup = new Cleanup();
afterEach(() => cleanup.run());

describe("the bundle", () => {
  it("runs from any folder with its UI and a configuration file, without the repository", async () => {
    const directory = cleanup.temporaryDirectory();
    const copy = join(directory, "pi-controller");
    // Other test files create and rename mesh templates there.
    cpSync(bundleDirectory, copy, { recursive: true, filter: (path) => basename(path) !== "test-meshes" });
    const configFile = join(directory, "config.yaml");
    writeFileSync(configFile, "mdns: false\n");
    const peer = cleanup.peer(
      await PeerProcess.start({
        name: "pi-a",
        dataDirectory: join(directory, "data"),
        program: [join(copy, "pi-controller")],
        flags: ["--config", configFile],
        env: { NODE: process.execPath },
      }),
    );
    const page = await (await fetch(peer.url)).text();
    expect(page).toContain("<title>");
    const script = /src="([^"]+\.js)"/.exec(page)?.[1];
    expect((await fetch(new URL(script ?? "", `${peer.url}/`))).headers.get("content-type")).toContain(
      "javascript",
    );
    expect(await statusByHttps(peer.url)).toBe(200);
    await peer.claim("bundle");
    expect(await statusByHttps(peer.url)).toBe(200);
    expect((await peer.request("/api/v2/openapi.json")).body).toMatchObject({
      openapi: expect.stringMatching(/^3\.1/),
    });
    const registered = await peer.send("POST", "/api/v2/nodes", { address: "127.1.0.7", name: "printer" });
    expect(registered.status).toBe(201);
    // It is a program of its own, which the bundle has to find.
    const peripherals = await peer.request("/api/v2/nodes/pi-a/peripherals");
    expect(peripherals.body).toMatchObject({
      warnings: expect.not.arrayContaining([expect.stringContaining("try again")]),
    });
    expect(await peer.kill("SIGTERM")).toBe(0);
    expect(existsSync(join(copy, "compile-cache"))).toBe(true);
    expect(await answerOfThread(join(copy, "switching-thread.mjs"))).toBe(0);
  });
});

it.each(["peer.mjs", "pictl.mjs"])("%s waits for a slow address longer than Node does", (program) => {
  const probe = `import net from "node:net"; process.on("exit", () => console.error(net.getDefaultAutoSelectFamilyAttemptTimeout()))`;
  const args = ["--import", `data:text/javascript,${probe}`, join(bundleDirectory, program), "--help"];
  expect(spawnSync(process.execPath, args, { encoding: "utf8" }).stderr).toBe("2000\n");
});
