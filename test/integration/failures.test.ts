// Features: nodes
import { chmodSync, existsSync, readdirSync, statSync, writeFileSync } from "node:fs";
import { createServer } from "node:net";
import { join } from "node:path";
import { afterEach, assert, describe, expect, it } from "vitest";
import { closeDescriptor, listenAt } from "../../packages/core/hardware/src/guard/packet-socket.ts";
import { guardAddressOf } from "../../peer/src/machine/output-guard.ts";
import { startMesh } from "../support/meshes.ts";
import { Cleanup, PeerProcess } from "../support/peer-process.ts";
import { waitFor } from "../support/wait.ts";

const cleanup = new Cleanup();
afterEach(() => cleanup.run());

/** Starts a peer that is expected not to come up. */
async function failsToStart(dataDirectory: string, flags: readonly string[] = []) {
  const peer = cleanup.peer(
    new PeerProcess({
      name: "pi-x",
      dataDirectory,
      flags: ["--no-mdns", ...flags],
    }),
  );
  return { code: await peer.ended(), log: peer.log };
}

async function starts(dataDirectory: string, flags: readonly string[] = []): Promise<PeerProcess> {
  return cleanup.peer(
    await PeerProcess.start({
      name: "pi-x",
      dataDirectory,
      flags: ["--no-mdns", ...flags],
    }),
  );
}

/** The LevelDB folder below a data directory. */
const databaseOf = (dataDirectory: string) => join(dataDirectory, "documents", "level");

/** Databases that were moved aside. */
const findAside = (dataDirectory: string) =>
  readdirSync(dataDirectory, { recursive: true, encoding: "utf8" }).filter((path) =>
    /damaged[^/]*$/.test(path),
  );

describe("a peer exits with an explanation", () => {
  it("when another peer runs on its data directory", async () => {
    const [first] = await startMesh(cleanup, 1);
    const second = await failsToStart(first.dataDirectory);
    expect(second.code).toBe(1);
    expect(second.log).toMatch(/cannot start: .*(another|in use|locked)/i);
    expect((await first.request("/readyz")).status).toBe(200);
  });

  it("when its port is in use", async () => {
    const server = createServer().listen(0, "127.0.0.1");
    cleanup.add(() => server.close());
    await waitFor("the port is taken", () => server.listening);
    const address = server.address();
    const port = typeof address === "object" && address !== null ? address.port : 0;
    const api = await failsToStart(cleanup.temporaryDirectory(), ["--port", String(port)]);
    expect(api).toMatchObject({ code: 1 });
    expect(api.log).toMatch(new RegExp(`cannot start: .*${port}`));
    // A stack trace is of no use to someone who has to choose another port.
    expect(api.log).not.toContain("stack");
    const mesh = await failsToStart(cleanup.temporaryDirectory(), ["--mesh-port", String(port)]);
    expect(mesh).toMatchObject({ code: 1 });
    expect(mesh.log).toMatch(new RegExp(`cannot start: .*${port}`));
  });

  it("when its identity can be read by others, or is damaged", async () => {
    const directory = cleanup.temporaryDirectory();
    await (await starts(directory)).kill("SIGTERM");
    const path = join(directory, "identity.key");
    expect(statSync(path).mode & 0o777).toBe(0o600);
    chmodSync(path, 0o644);
    expect(await failsToStart(directory)).toEqual({ code: 1, log: expect.stringContaining("600") });
    chmodSync(path, 0o600);
    writeFileSync(path, "not a key");
    expect(await failsToStart(directory)).toEqual({ code: 1, log: expect.stringContaining(path) });
  });

  it("when its database is damaged, until --recover moves it aside and syncs from other peers", async () => {
    const [keeper, victim] = await startMesh(cleanup, 2);
    await keeper.send("POST", "/api/v2/nodes", { address: "127.1.0.7", name: "printer" });
    await waitFor("the victim has it", async () => (await victim.stateOf("printer")) !== undefined);
    await victim.kill("SIGTERM");
    const database = databaseOf(victim.dataDirectory);
    for (const file of readdirSync(database)) {
      if (/^(MANIFEST|CURRENT)/.test(file)) writeFileSync(join(database, file), "garbage".repeat(100));
    }
    const failed = await failsToStart(victim.dataDirectory);
    expect(failed).toMatchObject({ code: 1 });
    expect(failed.log).toContain("--recover");
    expect(existsSync(database)).toBe(true);

    const join_ = (await keeper.mesh()).addresses[0] ?? "";
    const recovered = cleanup.peer(await victim.again(["--recover", "--join", join_]));
    await waitFor("the state is back", async () => (await recovered.stateOf("printer")) !== undefined);
    // Nothing was thrown away.
    expect(findAside(victim.dataDirectory)).toHaveLength(1);
  });
});

it("starts without a mesh although its output guard is slow to answer", async () => {
  const directory = cleanup.temporaryDirectory();
  // Like systemd, which holds the socket open while the guard is starting.
  const socket = listenAt(await guardAddressOf(directory, {}));
  assert(socket !== undefined);
  cleanup.add(() => closeDescriptor(socket));
  expect((await (await starts(directory)).session()).state).toBe("unclaimed");
});
