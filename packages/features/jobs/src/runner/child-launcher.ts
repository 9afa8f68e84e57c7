import { spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync } from "node:fs";
import { copyFile, mkdir, rm, writeFile } from "node:fs/promises";
import { join, resolve } from "node:path";
import { fileURLToPath } from "node:url";
import { errorCode, ifThere } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import type { Launcher } from "./launcher.ts";
import { commandLine, encodeSpec, pinsDirectoryName, type RunSpec } from "./run-spec.ts";
import type { InputFile, RunnerCapabilities } from "./runner.ts";

/** In a bundle, this module is in `chunks/`. */
const SUPERVISOR = fileURLToPath(
  new URL(import.meta.url.endsWith(".ts") ? "job-supervisor.pl" : "../job-supervisor.pl", import.meta.url),
);
const PRIVATE = { recursive: true, mode: 0o700 } as const;

/** Starts runs as child processes of the peer, with its user and without limits. For machines without systemd. */
export class ChildLauncher implements Launcher {
  readonly liveDirectory: string;
  readonly stateDirectory: string;
  readonly #directory: string;

  /** @param directory created on first use */
  constructor(directory: string) {
    this.#directory = resolve(directory);
    this.stateDirectory = join(this.#directory, "runs");
    this.liveDirectory = this.stateDirectory;
  }

  /** Tells the runs of an earlier peer process that this process now owns them. */
  async adoptRuns(): Promise<void> {
    if (existsSync(this.stateDirectory)) await writeFile(this.#pidFile, String(process.pid));
  }

  async capabilities(): Promise<RunnerCapabilities> {
    return { enforcesLimits: false, hasPodman: false, allowsRoot: false };
  }

  async launch(currentSpec: () => RunSpec, inputs: readonly InputFile[]): Promise<void> {
    const spec = currentSpec();
    const need = "needs a node with systemd and the Debian package of Pi-Controller";
    if (spec.asRoot)
      throw new MeshError("PERMISSION_DENIED", `Running as root ${need}`, {
        manual: "reference/job-sandbox#root",
      });
    if (spec.program.kind === "image" || spec.program.kind === "app-shell")
      throw new MeshError("FAILED_PRECONDITION", `A container ${need}`);
    const directory = join(this.stateDirectory, spec.id);
    try {
      await mkdir(directory, PRIVATE);
      await this.adoptRuns();
      for (const { name, path } of inputs) await copyFile(path, join(directory, `input.${name}`));
      await this.#startSupervisor(currentSpec(), directory);
    } catch (error) {
      await rm(directory, { recursive: true, force: true });
      throw error;
    }
  }

  async settle(id: string): Promise<void> {
    const path = join(this.stateDirectory, id, "exit");
    if (existsSync(path)) return;
    // Files that cannot be deleted must not keep the run from ending.
    await rm(join(this.stateDirectory, id, "work"), { recursive: true, force: true }).catch(() => undefined);
    await ifThere(writeFile(path, "lost -\n"));
  }

  async pinsDirectory(id: string): Promise<string> {
    await mkdir(this.#pins(id), PRIVATE);
    return this.#pins(id);
  }

  async remove(id: string): Promise<void> {
    for (const directory of [join(this.stateDirectory, id), this.#pins(id)]) {
      await rm(directory, { recursive: true, force: true });
    }
  }

  async #startSupervisor(spec: RunSpec, directory: string): Promise<void> {
    const workDirectory = join(directory, "work");
    const { PATH = "/usr/local/bin:/usr/bin:/bin" } = process.env;
    // Detached, so that it outlives the peer.
    const supervisor = spawn("perl", [SUPERVISOR, "run", directory, directory], {
      detached: true,
      env: { PATH },
      stdio: ["pipe", "pipe", "ignore"],
    });
    await once(supervisor, "spawn").catch((cause: unknown) => {
      if (errorCode(cause) !== "ENOENT") throw cause;
      throw new MeshError("FAILED_PRECONDITION", "Jobs need perl, which is not installed on this node", {
        cause,
      });
    });
    const execution = {
      argv: commandLine(spec.program, workDirectory),
      env: { PATH, HOME: workDirectory, LANG: "C.UTF-8", ...spec.env },
      workDirectory,
      peerPidFile: this.#pidFile,
    };
    // A supervisor that dies before it has read this leaves a run that is lost.
    supervisor.stdin.on("error", () => undefined).end(encodeSpec(spec, execution));
    await once(supervisor.stdout.resume(), "close");
    supervisor.unref();
  }

  get #pidFile(): string {
    return join(this.#directory, "peer.pid");
  }

  #pins(id: string): string {
    return join(this.#directory, pinsDirectoryName(id));
  }
}
