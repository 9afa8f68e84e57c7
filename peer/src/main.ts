// The entry point: reads the settings, runs a peer and handles signals.

import { existsSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { errorMessage } from "@pi-controller/runtime";
import { allowSlowLinks } from "@pi-controller/runtime/slow-links";
import { DAY_MS, MeshError } from "@pi-controller/schema";
import { type Config, loadConfig, printConfig } from "./config/config.ts";
import { helpText } from "./config/help.ts";
import { becomeOwnerOf } from "./storage/become-owner.ts";
import { productVersion } from "./version.ts";

/** The limit for a graceful stop. Everything that must be kept is on the disk long before. */
const STOP_WITHIN_MS = 15_000;
const EXIT_USAGE = 2;
/** Stops the peer for a restart. Only needed without systemd, which can be asked. */
const RESTART_SIGNAL = "SIGUSR2";

async function main(argv: readonly string[]): Promise<void> {
  if (argv.includes("--help")) {
    process.stdout.write(helpText());
    return;
  }
  if (argv.includes("--version")) {
    process.stdout.write(`${productVersion()}\n`);
    return;
  }
  const [command] = argv;
  if (command === "doctor") return doctor(argv.slice(1));
  if (command === "recover") return recover(argv.slice(1));
  if (command === "go-back") return goBack(argv.slice(1));
  const isStatus = command === "status";
  const isBoardPlugin = command === "board-plugin";
  // This process test-restores a backup; see backup-trial/temporary-peer.ts.
  if (command === "trial") {
    process.stdin.on("end", () => process.exit(0)).resume();
    (await import("./backup-trial/seal.ts")).sealProcess();
  }
  const config = await readConfig(isStatus || isBoardPlugin || command === "trial" ? argv.slice(1) : argv);
  if (config === undefined) return;
  if (isBoardPlugin) {
    const { runBoardPlugin } = await import("./machine/run-board-plugin.ts");
    return runBoardPlugin(config, process.env);
  }
  if (isStatus) {
    const { printStatus } = await import("./status/print-status.ts");
    process.exitCode = await printStatus(config);
    return;
  }
  if (argv.includes("--print-config")) {
    process.stdout.write(printConfig(config));
    return;
  }
  const leave = argv.includes("--leave");
  await runPeer(config.uiDir === "" ? { ...config, uiDir: builtUi() } : config, { leave });
}

async function doctor(args: readonly string[]): Promise<void> {
  const { readDoctorFlags } = await import("@pi-controller/machine/contract/doctor-report");
  const flags = await orUsageError(async () => readDoctorFlags(args));
  const config = flags && (await readConfig(flags.rest));
  if (flags === undefined || config === undefined) return;
  const { runDoctor } = await import("./doctor/run-doctor.ts");
  process.exitCode = await runDoctor(config, flags);
}

async function recover(args: readonly string[]): Promise<void> {
  const config = await readConfig(args);
  if (config === undefined) return;
  const { printResetCode } = await import("./status/print-reset-code.ts");
  await orUsageError(() => printResetCode(config));
}

async function goBack(args: readonly string[]): Promise<void> {
  const config = await readConfig(args);
  if (config === undefined) return;
  const command = await import("./migrations/go-back.ts");
  try {
    process.stdout.write(`${await command.goBack(config.dataDir)}\n`);
  } catch (error) {
    process.stderr.write(`${errorMessage(error)}\n`);
    process.exitCode = 1;
  }
}

/** The directory of the web UI: next to the bundle's folder of chunks, or in the repository. The API checks whether it exists. */
function builtUi(): string {
  const beside = fileURLToPath(new URL("../ui", import.meta.url));
  return existsSync(beside) ? beside : fileURLToPath(new URL("../../ui/dist", import.meta.url));
}

function readConfig(argv: readonly string[]): Promise<Config | undefined> {
  return orUsageError(() => loadConfig({ argv, env: process.env }));
}

/** @returns undefined if `read` fails; its error has been printed */
async function orUsageError<Value>(read: () => Promise<Value>): Promise<Value | undefined> {
  try {
    return await read();
  } catch (error) {
    process.stderr.write(`${errorMessage(error)}\n`);
    process.exitCode = EXIT_USAGE;
    return undefined;
  }
}

async function runPeer(config: Config, { leave }: { readonly leave: boolean }): Promise<void> {
  // Heavy modules are loaded only when a peer actually runs.
  const { createLog } = await import("./log.ts");
  const { createPeer, leaveMesh } = await import("./create-peer.ts");
  const { comesBack } = await import("./machine/systemd.ts");
  const log = await createLog(config, { name: config.name });
  const logger = log.component("peer");
  const starting = new AbortController();
  let stopping: Promise<void> | undefined;

  process.on("uncaughtException", (error) => {
    logger.error({ error }, "Unexpected error: the peer is stopping and needs a restart");
    process.exit(1);
  });
  // Some libraries leave rejections unhandled when a remote peer misbehaves, and that must not end this process.
  process.on("unhandledRejection", (error) => logger.error({ error }, "Unexpected error in the background"));

  const environment = { log, version: productVersion(), env: process.env };
  if (leave || config.recover) becomeOwnerOf(config.dataDir);
  if (leave) {
    await leaveMesh(config, environment).catch(fail);
    logger.info({}, "This peer has left the mesh and erased its data");
    process.exit(0);
  }
  const peer = await createPeer(config, environment, fail).catch(fail);

  const stop = async (signal: NodeJS.Signals) => {
    const sources = { argv: process.argv.slice(2), env: process.env };
    const isRestart = await comesBack(sources, signal === RESTART_SIGNAL ? async () => true : undefined);
    starting.abort(new Error(`stopped by ${signal}`));
    await peer.stop({ comesBack: isRestart });
  };
  const onSignal = (signal: NodeJS.Signals) => {
    if (stopping !== undefined) {
      logger.warn({ signal }, "Second signal: stopping immediately");
      process.exit(1);
    }
    logger.info({ signal }, "Stopping");
    // This timer also keeps the process alive once its servers have closed.
    setTimeout(() => {
      logger.error({ withinMs: STOP_WITHIN_MS }, "The peer did not stop in time: stopping immediately");
      process.exit(1);
    }, STOP_WITHIN_MS);
    stopping = stop(signal).then(
      () => {
        logger.info({}, "Stopped");
        process.exit(0);
      },
      (error: unknown) => {
        logger.error({ error }, "The peer stopped with an error");
        process.exit(1);
      },
    );
  };
  process.on("SIGTERM", onSignal);
  process.on("SIGINT", onSignal);
  process.on(RESTART_SIGNAL, onSignal);
  // The mesh is told even when the terminal is closed.
  process.on("SIGHUP", onSignal);

  try {
    await peer.start(starting.signal);
  } catch (error) {
    if (stopping === undefined) fail(error);
  }

  function fail(error: unknown): never {
    // An expected error says how to fix the problem; a stack trace would only bury that.
    const fields = error instanceof MeshError ? { code: error.code } : { error };
    logger.error(fields, `The peer cannot start: ${errorMessage(error)}`);
    process.exit(1);
  }
}

allowSlowLinks();
// Our timers and the guard's socket are unreferenced, so Node would exit while a start waits for nothing else.
const keepAlive = setInterval(() => undefined, DAY_MS);
await main(process.argv.slice(2));
clearInterval(keepAlive);
