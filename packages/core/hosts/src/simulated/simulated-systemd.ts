import { lstat, mkdir, readdir, rm, symlink } from "node:fs/promises";
import { join } from "node:path";
import { MeshError } from "@pi-controller/schema";
import type { ProgramResult, RootAccess } from "../root-access.ts";
import {
  type SimulatedSocket,
  SimulatedUnit,
  simulatedSocket,
  type UnitComponents,
} from "./simulated-unit.ts";
import { succeeded } from "./simulation.ts";

const UNITS = "/etc/systemd/system";
/** Units that start with the machine are linked here. */
const WANTED = `${UNITS}/multi-user.target.wants`;

export interface SystemdComponents extends Pick<UnitComponents, "clock" | "logger" | "start" | "isReady"> {
  readonly files: Pick<RootAccess, "read">;
  /** The folder that the machine uses as `/`. */
  readonly root: string;
  reboot(): void;
}

/** Simulates as much of `systemctl` and `journalctl` as root actions use. */
export class SimulatedSystemd {
  readonly #components: SystemdComponents;
  readonly #units = new Map<string, SimulatedUnit>();
  readonly #sockets = new Map<string, SimulatedSocket>();

  constructor(components: SystemdComponents) {
    this.#components = components;
  }

  /** Starts the enabled units. */
  async boot(): Promise<void> {
    const names = await readdir(join(this.#components.root, WANTED)).catch(() => []);
    for (const name of names) {
      if (name.endsWith(".socket")) await this.#openSocket(name);
      else if (name.endsWith(".service")) this.#unit(name).start();
    }
  }

  /** Stops all units. */
  async shutDown(): Promise<void> {
    await Promise.all([...this.#units.values()].map((unit) => unit.stop()));
    for (const name of this.#sockets.keys()) await this.#closeSocket(name);
  }

  /** Whether any unit is running. */
  async runsSomething(): Promise<boolean> {
    const states = await Promise.all([...this.#units.values()].map((unit) => unit.state()));
    return states.some((state) => state !== "inactive" && state !== "failed");
  }

  /** `systemctl`. */
  async control(args: readonly string[]): Promise<ProgramResult> {
    const [verb = "", ...rest] = args.filter((arg) => !arg.startsWith("--"));
    const name = rest[0] ?? "";
    const unit = name.endsWith(".service") ? this.#unit(name) : undefined;
    switch (verb) {
      case "daemon-reload":
      case "reload":
        return succeeded();
      case "reboot":
        this.#components.reboot();
        return succeeded();
      case "enable":
        await mkdir(join(this.#components.root, WANTED), { recursive: true });
        await rm(this.#link(name), { force: true });
        await symlink(`${UNITS}/${name}`, this.#link(name));
        return succeeded();
      case "disable":
        await rm(this.#link(name), { force: true });
        if (args.includes("--now")) {
          await unit?.stop();
          await this.#closeSocket(name);
        }
        return succeeded();
      case "start":
        if ((await this.#components.files.read(`${UNITS}/${name}`)) === undefined) {
          return { exitCode: 5, stdout: "", stderr: `Failed to start ${name}: Unit ${name} not found.` };
        }
        unit?.start();
        if (name.endsWith(".socket")) await this.#openSocket(name);
        return succeeded();
      case "stop":
        await unit?.stop();
        return succeeded();
      case "restart":
        await unit?.stop();
        unit?.start();
        return succeeded();
      case "reset-failed":
        unit?.resetFailed();
        return succeeded();
      case "is-enabled":
        return {
          ...succeeded(),
          exitCode: await lstat(this.#link(name)).then(
            () => 0,
            () => 1,
          ),
        };
      case "is-active":
        return { ...succeeded(), exitCode: (await unit?.state()) === "active" ? 0 : 3 };
      case "show":
        return show(unit);
      case "kill":
        // A simulated machine runs no pods as processes.
        return { exitCode: 1, stdout: "", stderr: `Unit ${name} not loaded.` };
      default:
        throw new MeshError("UNIMPLEMENTED", `A simulated machine does not support systemctl ${verb}`);
    }
  }

  /** `journalctl --unit=NAME`, as text or JSON. */
  journal(args: readonly string[]): ProgramResult {
    const valueOf = (flag: string) =>
      args.find((arg) => arg.startsWith(`--${flag}=`))?.slice(`--${flag}=`.length);
    const written = this.#units.get(valueOf("unit") ?? "")?.log() ?? [];
    const after = Number(valueOf("after-cursor")?.replace("n=", "") ?? 0);
    const lines = written.filter(({ number }) => number > after).slice(-Number(valueOf("lines") ?? 0));
    const texts = lines.map(({ atMs, number, text }) =>
      valueOf("output") === "json"
        ? JSON.stringify({
            __CURSOR: `n=${number}`,
            __REALTIME_TIMESTAMP: String(atMs * 1_000),
            MESSAGE: text,
          })
        : text,
    );
    return succeeded(texts.map((text) => `${text}\n`).join(""));
  }

  /** Reopens a socket that is already open, because its units may have changed. */
  async #openSocket(name: string): Promise<void> {
    const { logger, root } = this.#components;
    await this.#closeSocket(name);
    const service = name.replace(/\.socket$/, ".service");
    const socket = simulatedSocket(root, await this.#read(name), await this.#read(service));
    this.#sockets.set(name, socket);
    await socket.open().catch((error: unknown) => {
      logger.warn({ error, name }, "Failed to open a socket of the simulated machine");
    });
  }

  async #closeSocket(name: string): Promise<void> {
    await this.#sockets.get(name)?.close();
    this.#sockets.delete(name);
  }

  async #read(name: string): Promise<string> {
    return (await this.#components.files.read(`${UNITS}/${name}`)) ?? "";
  }

  #link(name: string): string {
    return join(this.#components.root, WANTED, name);
  }

  #unit(name: string): SimulatedUnit {
    const unit =
      this.#units.get(name) ?? new SimulatedUnit({ ...this.#components, readUnit: () => this.#read(name) });
    this.#units.set(name, unit);
    return unit;
  }
}

async function show(unit: SimulatedUnit | undefined): Promise<ProgramResult> {
  const state = (await unit?.state()) ?? "inactive";
  const active = state === "auto-restart" ? "activating" : state;
  return succeeded(`ActiveState=${active}\nSubState=${state}\nNRestarts=${unit?.restarts ?? 0}\n`);
}
