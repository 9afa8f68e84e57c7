import { existsSync } from "node:fs";
import { join, resolve } from "node:path";
import type { Move } from "@pi-controller/backups";
import { manifests } from "@pi-controller/catalog/manifests";
import { stateIn } from "@pi-controller/feature/state";
import { processGuard } from "@pi-controller/hardware";
import { type KeyCipher, systemClock, systemRandom, type Timer } from "@pi-controller/runtime";
import { MeshError, type StorageProblem } from "@pi-controller/schema";
import { protectKeys, TrustStore } from "@pi-controller/trust";
import type { Config } from "./config/config.ts";
import type { LogComponent } from "./config/log-levels.ts";
import type { PeerContext, PeerEnvironment, StageContext } from "./context.ts";
import { isSimulated } from "./machine/board.ts";
import { memoryProfile } from "./machine/memory-profile.ts";
import { discardGuardedOutputs, guardAddressOf } from "./machine/output-guard.ts";
import { systemdNotifier } from "./machine/systemd.ts";
import type { MemberStage } from "./member/stage.ts";
import { expireKeptCopy } from "./migrations/expiry.ts";
import { checkFormat, diskReason, migrate, notMigrated } from "./migrations/migrate.ts";
import type { Stage, StageEnd, StopOptions } from "./stage.ts";
import { StallLog } from "./stall-log.ts";
import {
  forgetMesh,
  isForgetting,
  KEY_FILES,
  makeDataDirectory,
  NEXT_MESH,
  TRUST,
} from "./storage/data-directory.ts";
import { probeDisk, problemOfError } from "./storage/disk-problem.ts";
import { MemoryDirectory } from "./storage/memory-directory.ts";
import { mendDataDirectory } from "./storage/mend-data-directory.ts";

export interface Peer {
  /** @throws the error of the service that failed, after stopping those that had started */
  start(signal: AbortSignal): Promise<void>;
  /** Tells the mesh that this peer is stopping, then stops everything. */
  stop(options?: StopOptions): Promise<void>;
  /** The URL of the API and the web UI. Available after `start`. */
  url(): string;
}

/**
 * Creates a peer that moves through its stages: unclaimed until it is enrolled, then a member, and unclaimed again
 * after it leaves or is revoked. All stages run in one process and on the same ports.
 *
 * @param onFailure called when a later stage fails to start; the process must exit then
 * @throws MeshError when the data directory or its contents cannot be used
 */
export async function createPeer(
  config: Config,
  environment: PeerEnvironment,
  onFailure: (error: unknown) => void,
): Promise<Peer> {
  await makeDataDirectory(config.dataDir);
  const clock = environment.platform?.clock ?? systemClock();
  const stalls = new StallLog({ clock, logger: environment.log.component("peer") });
  const context = await withOwnCertificates(config, await contextOf(config, environment, stalls.clock));
  let stage = await nextStage(config, context);
  // Outside the stages, because systemd kills a process that reports that it is stopping and then keeps running.
  const systemd = systemdNotifier(context.component("systemd"), environment.env);
  let expiry: Timer | undefined;
  let stopping = false;
  const starting = new AbortController();
  /** The transition between two stages, if one is in progress. `stop` waits for it. */
  let change: Promise<void> = Promise.resolve();

  const follow = (current: Stage) => {
    void current.ended.then((end) => {
      if (stopping) return;
      change = enterNext(current, end).catch((error: unknown) => {
        // A start that was aborted because the peer is stopping is not a failure.
        if (!stopping) onFailure(error);
      });
    });
  };
  const enterNext = async (current: Stage, end: StageEnd) => {
    const name = end.kind === "enrolled" ? (end.nodeName ?? config.name) : config.name;
    const settings = { ...config, ...current.ports(), name };
    await current.stop(end.kind === "again" ? end : {});
    if (stopping) return;
    stage = await nextStage(settings, context);
    await stage.start(starting.signal);
    follow(stage);
  };
  return {
    async start(signal) {
      signal.addEventListener("abort", () => starting.abort(signal.reason));
      await context.ownCertificates?.start();
      await stage.start(signal);
      follow(stage);
      expiry = expireKeptCopy(config.dataDir, context.component("peer"));
      // Stalls are measured in real time.
      if (environment.platform === undefined) stalls.start();
      await systemd.start();
    },
    async stop(options) {
      stopping = true;
      stalls.stop();
      expiry?.cancel();
      starting.abort(new Error("stopped"));
      await Promise.all([
        change.then(() => stage.stop(options)),
        systemd.stop(),
        context.ownCertificates?.stop(),
      ]);
      // The stop may have come before the pins had started.
      if (options?.comesBack !== true) await discardGuardedOutputs(context.connectGuard());
    },
    url: () => stage.url(),
  };
}

/**
 * Makes a stopped peer leave its mesh: starts it, lets it tell the other members, and wipes its data.
 *
 * @throws MeshError FAILED_PRECONDITION when the peer belongs to no mesh, or is running
 */
export async function leaveMesh(config: Config, environment: PeerEnvironment): Promise<void> {
  const { dataDir } = config;
  const memoryDirectory = await MemoryDirectory.open(dataDir);
  const logger = environment.log.component("peer");
  const isOld = await checkFormat(memoryDirectory, logger);
  const notMember = new MeshError("FAILED_PRECONDITION", "This peer is not part of a mesh");
  if (!existsSync(join(dataDir, TRUST))) throw notMember;
  const context = { ...(await contextOf(config, environment)), memoryDirectory };
  const keys = await keysOf(config, context);
  if (isOld) await migrate(dataDir, { clock: context.clock, keys, logger });
  const store = TrustStore.open(dataDir);
  if (store === undefined) throw notMember;
  const member = await createMember(config, store, { ...context, keys });
  await member.start(new AbortController().signal);
  await member.leave();
  await member.ended;
  await member.stop();
  await forgetMesh(config.dataDir);
  await memoryDirectory.remove();
}

async function nextStage(config: Config, peerContext: PeerContext): Promise<Stage> {
  const { dataDir, recover } = config;
  const context = { ...peerContext, memoryDirectory: await MemoryDirectory.open(dataDir) };
  const logger = context.log.component("peer");
  const isOld = await checkFormat(context.memoryDirectory, logger, recover);
  const problem = await prepareDisk(context);
  if (problem !== undefined) {
    if (isOld && existsSync(join(dataDir, TRUST))) throw notMigrated(dataDir, diskReason(problem));
    const { createDisklessMember } = await import("./storage/diskless-member.ts");
    return createDisklessMember(config, { ...context, keys: await keysOf(config, context) }, problem);
  }
  if (existsSync(join(dataDir, NEXT_MESH))) await leaveForNextMesh(config, context);
  if (isForgetting(dataDir)) await finishLeaving(config, context);
  const keys = await mendDataDirectory(dataDir, logger, {
    recover,
    nowMs: context.clock.now(),
    openKeys: () => keysOf(config, context),
  });
  if (isOld) await migrate(dataDir, { clock: context.clock, keys, logger });
  const store = TrustStore.open(dataDir);
  const move = await moveOf(dataDir, context).catch((error: unknown) => {
    // A member finishes its move once the file is readable. Any other node needs it now, to find its new mesh.
    if (store === undefined) throw error;
    return undefined;
  });
  const named = { ...config, name: move?.name ?? config.name };
  if (store !== undefined) return createMember(named, store, { ...context, keys });
  await discardGuardedOutputs(context.connectGuard());
  const { createUnclaimedStage } = await import("./unclaimed/stage.ts");
  return createUnclaimedStage(named, { ...context, keys }, move?.joining);
}

/** Saves what an earlier stage or process has kept in memory. @returns why the disk cannot be used, if it cannot */
async function prepareDisk({
  log,
  memoryDirectory,
}: Omit<StageContext, "keys">): Promise<StorageProblem | undefined> {
  const { dataDir, path } = memoryDirectory;
  if (path === undefined) return probeDisk(dataDir);
  const { bytesToWriteBack, writeBack } = await import("./storage/write-back.ts");
  const problem = await probeDisk(dataDir, await bytesToWriteBack(memoryDirectory));
  try {
    if (problem === undefined) await writeBack(memoryDirectory, log.component("peer"));
    return problem;
  } catch (error) {
    // Another peer is using the data directory.
    if (error instanceof MeshError && error.code === "FAILED_PRECONDITION") throw error;
    log.component("peer").error({ error }, "Failed to save the changes that were kept in memory");
    return problemOfError(error);
  }
}

/** A member stops K3s as it leaves, unless it is killed first. Once its data is erased, nothing would remember to. */
async function finishLeaving(config: Config, { log }: PeerContext): Promise<void> {
  if (!isSimulated(config)) {
    const { stopCluster } = await import("./machine/stop-former-mesh.ts");
    // This is expected on a machine without a root helper, which has no cluster.
    await stopCluster().catch((error: unknown) =>
      log.component("peer").info({ error }, "Could not check that K3s is stopped"),
    );
  }
  await forgetMesh(config.dataDir);
}

async function leaveForNextMesh(config: Config, { log }: PeerContext): Promise<void> {
  const logger = log.component("peer");
  logger.warn({}, "Moving to a mesh with new keys, and erasing the former one");
  const { enterNextMesh } = await import("./storage/next-mesh.ts");
  await enterNextMesh(config.dataDir, async () => {
    if (!isSimulated(config)) await (await import("./machine/stop-former-mesh.ts")).stopFormerMesh(logger);
  });
}

/** The move to a mesh with new keys that this node has not completed yet, if any. */
async function moveOf(dataDir: string, { log }: PeerContext): Promise<Move | undefined> {
  const state = stateIn(dataDir, manifests.backups, { logger: log.component("peer") });
  if (!state.exists("move")) return undefined;
  const { moveFormat } = await import("@pi-controller/backups");
  return state.open("move", moveFormat).read();
}

function keysOf({ dataDir, tpm }: Config, { env, log }: PeerContext): Promise<KeyCipher> {
  return protectKeys({ directory: dataDir, files: KEY_FILES, isWanted: tpm, env }, log.component("trust"));
}

async function createMember(config: Config, store: TrustStore, context: StageContext): Promise<MemberStage> {
  const { createMemberStage } = await import("./member/stage.ts");
  return createMemberStage(config, store, context);
}

async function withOwnCertificates({ tlsCert, tlsKey }: Config, context: PeerContext): Promise<PeerContext> {
  if (tlsCert.length === 0) return context;
  const { OwnCertificates } = await import("@pi-controller/trust/own-certificates");
  const files = { certFiles: tlsCert, keyFiles: tlsKey };
  return { ...context, ownCertificates: new OwnCertificates(context.component("certificates"), files) };
}

async function contextOf(
  { dataDir }: Config,
  environment: PeerEnvironment,
  clock = systemClock(),
): Promise<PeerContext> {
  const address = await guardAddressOf(dataDir, environment.env);
  const random = systemRandom();
  const component = (name: LogComponent) => ({ clock, random, logger: environment.log.component(name) });
  const connectGuard = () =>
    environment.platform?.connectGuard() ??
    processGuard(component("gpio"), { address, dataDirectory: resolve(dataDir) });
  return {
    ...environment,
    clock,
    random,
    component,
    connectGuard,
    memory: memoryProfile(),
    restoreSecrets: {},
  };
}
