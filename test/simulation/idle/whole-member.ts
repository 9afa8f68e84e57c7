import { setImmediate } from "node:timers/promises";
import { processGuard } from "@pi-controller/hardware";
import { RecentLines } from "@pi-controller/logs/recent-lines";
import { type Clock, plainKeys, seededRandom, silentLogger } from "@pi-controller/runtime";
import { watchThreadWork } from "@pi-controller/runtime/testing";
import { TrustStore } from "@pi-controller/trust";
import { type Config, loadConfig } from "../../../peer/src/config/config.ts";
import type { PeerEnvironment } from "../../../peer/src/context.ts";
import { createPeer } from "../../../peer/src/create-peer.ts";
import { memoryProfile } from "../../../peer/src/machine/memory-profile.ts";
import { guardAddressOf } from "../../../peer/src/machine/output-guard.ts";
import { createMemberStage, type MemberStage } from "../../../peer/src/member/stage.ts";
import { MemoryDirectory } from "../../../peer/src/storage/memory-directory.ts";
import { askAt, claimMesh, setupCodeIn } from "../../../scripts/mesh-setup.ts";

const environment: PeerEnvironment = {
  log: { recent: new RecentLines(), component: () => silentLogger, showPerson() {} },
  version: "0.0.0",
  env: {},
};

/** Founds a mesh in `directory`, and creates its only member again on `clock`, with all features. Does not start it. */
export async function wholeMember(directory: string, clock: Clock): Promise<MemberStage> {
  const config = await loadConfig({
    argv: [
      ...["--name", "idle", "--data-dir", directory, "--listen", "127.0.0.1", "--no-mdns"],
      ...["--port", "0", "--mesh-port", "0", "--board", "simulated-pi-4"],
    ],
    env: {},
  });
  await foundMesh(config);
  const store = TrustStore.open(directory);
  if (store === undefined) throw new Error("The mesh was not founded");
  const random = seededRandom(1);
  const component = () => ({ clock, random, logger: silentLogger });
  const address = await guardAddressOf(directory, environment.env);
  return createMemberStage(config, store, {
    ...environment,
    clock,
    random,
    component,
    connectGuard: () => processGuard(component(), { address, dataDirectory: directory }),
    keys: plainKeys,
    memory: memoryProfile(),
    restoreSecrets: {},
    memoryDirectory: await MemoryDirectory.open(directory),
  });
}

const isUsingThreads = watchThreadWork();

/** Resolves when no file operation is under way, so that a virtual clock does not run ahead of real ones. */
export async function filesSettled(): Promise<void> {
  do await setImmediate();
  while (isUsingThreads());
}

async function foundMesh(config: Config): Promise<void> {
  const failure = Promise.withResolvers<never>();
  const peer = await createPeer(config, environment, failure.reject);
  await peer.start(new AbortController().signal);
  try {
    const code = await setupCodeIn(config.dataDir);
    await Promise.race([claimMesh(askAt(peer.url()), { code, meshName: "home" }), failure.promise]);
  } finally {
    await peer.stop();
  }
}
