// Features: flags, signatures
import { join } from "node:path";
import type { NewApiToken } from "@pi-controller/schema";
import { listSignatures } from "@pi-controller/signatures/contract";
import { afterAll, expect, it } from "vitest";
import { capabilities, skipWithout } from "../capabilities.ts";
import { bearerOf } from "../support/acts.ts";
import { SettableClock } from "../support/fake-time.ts";
import { allConnected, Cleanup, PeerProcess, type PeerProcessOptions } from "../support/peer-process.ts";
import { clientOf } from "../support/pins.ts";
import { sendWith } from "../support/signed-kinds.ts";
import { buildRelease } from "./build-release.ts";
import { startReleasedMesh } from "./mixed-peers.ts";
import { unguardedRelease } from "./releases.ts";

const cleanup = new Cleanup();
afterAll(() => cleanup.run());

async function createToken(peer: PeerProcess, expiresInDays: number): Promise<string> {
  const request = { name: "script", expiresInDays, password: peer.access.password };
  return ((await peer.send("POST", "/api/v1/api-tokens", request)).body as NewApiToken).token;
}

async function expectFlags(peer: PeerProcess, expected: readonly string[]): Promise<void> {
  const statuses = async () =>
    (await clientOf(peer).call(listSignatures, {})).items
      .filter(({ kind }) => kind === "flag")
      .map(({ problem }) => problem?.code ?? "valid")
      .sort();
  await expect.poll(statuses, { message: peer.name }).toEqual(expected);
}

it.skipIf(skipWithout(capabilities.history) || skipWithout(capabilities.fakeTime))(
  "brings back a record whose token a node of 746ced91 has forgotten, once that node is upgraded",
  { timeout: 600_000 },
  async () => {
    const { program } = await buildRelease(unguardedRelease);
    const peers = await startReleasedMesh(cleanup, unguardedRelease, 3);
    const [a, b, c] = peers;
    const access = { ...a.access, apiToken: await createToken(a, 365) };
    await sendWith(a, bearerOf(await createToken(a, 90)))("PUT", "flags/holiday", { value: true });
    for (const peer of peers) await expectFlags(peer, ["valid"]);
    await Promise.all(peers.map((peer) => peer.kill("SIGTERM")));

    const clock = new SettableClock(join(cleanup.temporaryDirectory(), "clock"), 122 * 86_400);
    const env = { ...clock.env, FAKETIME_NO_CACHE: "0" };
    const start = async ({ dataDirectory, name }: PeerProcess, options: Partial<PeerProcessOptions>) =>
      cleanup.peer(await PeerProcess.start({ name, dataDirectory, access, env, ...options }));
    const first = await start(a, { flags: ["--no-mdns"] });
    const flags = ["--no-mdns", "--join", first.meshAddress];
    const [second, released] = await Promise.all([start(b, { flags }), start(c, { flags, program })]);
    await allConnected([first, second, released]);
    await sendWith(released, bearerOf(access.apiToken))("PUT", "flags/guests", { value: true });
    await expectFlags(released, ["credential-unknown", "valid"]);
    await expectFlags(second, ["valid", "valid"]);

    await released.kill("SIGTERM");
    const upgraded = await start(c, { flags });
    await allConnected([first, second, upgraded]);
    await expectFlags(upgraded, ["valid", "valid"]);
  },
);
