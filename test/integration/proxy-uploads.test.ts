// Features: jobs
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { capabilities, skipWithout } from "../capabilities.ts";
import { freePort } from "../support/free-ports.ts";
import { startMesh } from "../support/meshes.ts";
import { startNginx } from "../support/nginx.ts";
import { Cleanup, type PeerProcess } from "../support/peer-process.ts";
import { pictlAt } from "../support/pictl-at.ts";

const BYTES = 8_000_000;

describe.skipIf(skipWithout(capabilities.nginx))("an upload through nginx", () => {
  const cleanup = new Cleanup();
  const ports = { documented: 0, limited: 0 };
  let peer: PeerProcess;

  function countBytes(port: number): Promise<string> {
    const file = join(cleanup.temporaryDirectory(), "readings.csv");
    writeFileSync(file, "1".repeat(BYTES));
    const pictl = pictlAt(cleanup, peer, `http://127.0.0.1:${port}`);
    return pictl("run", "pi-a", "--input-file", file, "--", "wc", "-c", "readings.csv");
  }

  beforeAll(async () => {
    [peer] = await startMesh(cleanup, 1, { flags: ["--trusted-proxy", "127.0.0.1"] });
    ports.documented = await freePort();
    ports.limited = await freePort();
    await startNginx(cleanup, peer.url, await freePort(), `listen 127.0.0.1:${ports.documented};`);
    const limited = `listen 127.0.0.1:${ports.limited}; location /api/ { proxy_pass ${peer.url}; proxy_set_header Host $http_host; }`;
    await startNginx(cleanup, peer.url, await freePort(), limited);
  });
  afterAll(() => cleanup.run());

  it("arrives whole with the settings from the manual", async () => {
    expect(await countBytes(ports.documented)).toContain(`${BYTES} readings.csv`);
  });

  it("is reported as refused by the proxy with nginx's default limit", async () => {
    expect(await countBytes(ports.limited)).toContain(
      "A proxy or another server responded with status 413. Raise its upload limit",
    );
  });
});
