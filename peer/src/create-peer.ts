import { type KeyCipher, systemClock, systemRandom } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import { protectKeys, TrustStore } from "@pi-controller/trust";
import type { Config } from "./config/config.ts";
import type { LogComponent } from "./config/options.ts";
import type { PeerContext, PeerEnvironment, StageContext } from "./context.ts";
import { systemdNotifier } from "./machine/systemd.ts";
import type { MemberStage } from "./member/stage.ts";
import type { Stage, StageEnd } from "./stage.ts";
import { forgetMesh, isForgetting, KEY_FILES, makeDataDirectory } from "./storage/data-directory.ts";
import { diskProblem } from "./storage/disk-problem.ts";
import { removeLeftCopies } from "./storage/memory-directory.ts";
import { mendDataDirectory } from "./storage/mend-data-directory.ts";

export interface Peer {
  /** @throws what the service that failed threw; those that had started are stopped again */
  start(signal: AbortSignal): Promise<void>;
  /** Tells the mesh that this peer is off, then stops everything. */
  stop(): Promise<void>;
  /** Of the API and the web UI, once started. */
  url(): string;
}

/**
 * A peer through its life: while it belongs to no mesh it waits to be claimed, then it is a member, and when it has
 * left or was revoked it forgets everything and waits again. All in one process and at the same ports.
 *
 * @param onFailure told when a later part of that life could not begin: the process has to end
 * @throws MeshError when the data directory or what is in it cannot be used
 */
export async function createPeer(
  config: Config,
  environment: PeerEnvironment,
  onFailure: (error: unknown) => void,
): Promise<Peer> {
  const context = contextOf(environment);
  await makeDataDirectory(config.dataDir);
  let stage = await nextStage(config, context);
  // Not a part of the stages: systemd kills what said that it stops, and goes on as another stage.
  const systemd = systemdNotifier(context.component("systemd"), environment.env);
  let stopping = false;
  const starting = new AbortController();
  /** What is under way between two stages: a stop waits for it. */
  let change: Promise<void> = Promise.resolve();

  const follow = (current: Stage) => {
    void current.ended.then((end) => {
      if (stopping) return;
      change = enterNext(current, end).catch((error: unknown) => {
        // A start that was given up because the peer stops is no failure.
        if (!stopping) onFailure(error);
      });
    });
  };
  const enterNext = async (current: Stage, end: StageEnd) => {
    const name = end.kind === "enrolled" ? (end.nodeName ?? config.name) : config.name;
    const settings = { ...config, ...current.ports(), name };
    await current.stop();
    if (stopping) return;
    stage = await nextStage(settings, context);
    await stage.start(starting.signal);
    follow(stage);
  };
  return {
    async start(signal) {
      signal.addEventListener("abort", () => starting.abort(signal.reason));
      await stage.start(signal);
      follow(stage);
      await systemd.start();
    },
    async stop() {
      stopping = true;
      starting.abort(new Error("stopped"));
      await systemd.stop();
      await change;
      await stage.stop();
    },
    url: () => stage.url(),
  };
}

/**
 * Makes a peer leave its mesh while it does not run otherwise: starts it, has it tell the others, and forgets all.
 *
 * @throws MeshError FAILED_PRECONDITION when it belongs to no mesh, or runs
 */
export async function leaveMesh(config: Config, environment: PeerEnvironment): Promise<void> {
  const context = contextOf(environment);
  const store = TrustStore.open(config.dataDir);
  if (store === undefined) throw new MeshError("FAILED_PRECONDITION", "This peer is not part of a mesh");
  const member = await createMember(config, store, { ...context, keys: await keysOf(config, context) });
  await member.start(new AbortController().signal);
  await member.leave();
  await member.ended;
  await member.stop();
  await forgetMesh(config.dataDir);
}

async function nextStage(config: Config, context: PeerContext): Promise<Stage> {
  const { dataDir, recover } = config;
  await removeLeftCopies(dataDir);
  const problem = await diskProblem(dataDir);
  if (problem !== undefined) {
    const { createDisklessMember } = await import("./storage/diskless-member.ts");
    return createDisklessMember(config, { ...context, keys: await keysOf(config, context) }, problem);
  }
  if (isForgetting(dataDir)) await forgetMesh(dataDir);
  const keys = await mendDataDirectory(dataDir, context.log.component("peer"), {
    recover,
    nowMs: context.clock.now(),
    openKeys: () => keysOf(config, context),
  });
  const store = TrustStore.open(dataDir);
  if (store !== undefined) return createMember(config, store, { ...context, keys });
  const { createUnclaimedStage } = await import("./unclaimed/stage.ts");
  return createUnclaimedStage(config, { ...context, keys });
}

function keysOf({ dataDir, tpm }: Config, { env, log }: PeerContext): Promise<KeyCipher> {
  return protectKeys({ directory: dataDir, files: KEY_FILES, isWanted: tpm, env }, log.component("trust"));
}

async function createMember(config: Config, store: TrustStore, context: StageContext): Promise<MemberStage> {
  const { createMemberStage } = await import("./member/stage.ts");
  return createMemberStage(config, store, context);
}

function contextOf(environment: PeerEnvironment): PeerContext {
  const clock = systemClock();
  const random = systemRandom();
  const component = (name: LogComponent) => ({ clock, random, logger: environment.log.component(name) });
  return { ...environment, clock, random, component };
}
