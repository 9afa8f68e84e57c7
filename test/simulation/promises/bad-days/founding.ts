import { rm, writeFile } from "node:fs/promises";
import { createServer } from "node:net";
import { join } from "node:path";
import { RecentLines } from "@pi-controller/logs/recent-lines";
import { type Logger, silentLogger } from "@pi-controller/runtime";
import type { NodeId } from "@pi-controller/schema";
import { expect } from "vitest";
import { type Config, loadConfig } from "../../../../peer/src/config/config.ts";
import type { PeerEnvironment } from "../../../../peer/src/context.ts";
import { createPeer, type Peer } from "../../../../peer/src/create-peer.ts";
import { portOf } from "../../../../peer/src/network/addresses.ts";
import { productVersion } from "../../../../peer/src/version.ts";
import {
  askAt,
  claimMesh,
  createJoinToken,
  joinByToken,
  setupCodeIn,
} from "../../../../scripts/mesh-setup.ts";
import { listen, send } from "./http.ts";
import type { RealIo } from "./real-io.ts";

/** A simulated card has a second system while this file exists, and the window for Debian's updates skips such a card. */
const TWO_SYSTEMS = "simulated-machine/usr/lib/pi-controller-read-only-root/two-systems";

export interface FoundedNode {
  readonly id: NodeId;
  readonly name: string;
  /** Its data directory, from which each day starts with a copy. */
  readonly template: string;
}

export interface FoundedMesh {
  readonly nodes: readonly FoundedNode[];
  readonly password: string;
  /** The admin's API token, which lasts ten years. */
  readonly token: string;
}

export function configOf(name: string, dataDir: string, flags: readonly string[] = []): Promise<Config> {
  const limits = ["address", "connection", "user"].flatMap((kind) => [`--${kind}-rate-limit`, "10000"]);
  const network = ["--listen", "127.0.0.1", "--no-mdns", "--port", "0", "--login-group", "none"];
  const machine = ["--name", name, "--data-dir", dataDir, "--board", "simulated-pi-4"];
  return loadConfig({ argv: [...machine, ...network, ...limits, ...flags], env: {} });
}

export function environmentWith(logger: Logger): PeerEnvironment {
  const log = { recent: new RecentLines(), component: () => logger, showPerson() {} };
  return { log, version: productVersion(), env: {} };
}

/** Sets up a mesh in `directory` as users do, in real time, and stops it. */
export async function foundMesh(io: RealIo, directory: string, size: number): Promise<FoundedMesh> {
  const peers: Peer[] = [];
  async function start(
    name: string,
    flags: readonly string[] = [],
  ): Promise<{ url: string; address: string }> {
    const port = await freePort();
    const config = await configOf(name, join(directory, name), ["--mesh-port", String(port), ...flags]);
    const peer = await createPeer(config, environmentWith(silentLogger), (error) =>
      expect.fail(String(error)),
    );
    await peer.start(new AbortController().signal);
    peers.push(peer);
    io.ports.add(port).add(portOf(peer.url()));
    return { url: peer.url(), address: `127.0.0.1:${port}` };
  }
  try {
    const { url } = await start("pi-a");
    const ask = askAt(url);
    const access = await claimMesh(ask, {
      code: await setupCodeIn(join(directory, "pi-a")),
      meshName: "home",
    });
    const { apiToken, password } = access;
    const request = { name: "stories", expiresInDays: 3_650, password };
    const { token } = await send<{ token: string }>({ url, token: apiToken }, "POST api-tokens", request);
    for (const name of ["pi-b", "pi-c"].slice(0, size - 1)) {
      const file = join(directory, "join-token");
      await writeFile(file, await createJoinToken(ask, access), { mode: 0o600 });
      const joining = await start(name, ["--join-token-file", file]);
      await joinByToken({ ask, access }, { ask: askAt(joining.url), address: joining.address });
    }
    const list = async (): Promise<FoundedNode[]> =>
      (await send<{ items: FoundedNode[] }>({ url, token }, "GET nodes")).items;
    await expect.poll(list).toHaveLength(size);
    const nodes = (await list()).map(({ id, name }) => ({ id, name, template: join(directory, name) }));
    for (const { template } of nodes) await rm(join(template, TWO_SYSTEMS));
    return { nodes: nodes.toSorted((a, b) => a.name.localeCompare(b.name)), password, token };
  } finally {
    await Promise.all(peers.map((peer) => peer.stop()));
    io.ports.clear();
  }
}

async function freePort(): Promise<number> {
  await using server = createServer();
  return await listen(server);
}
