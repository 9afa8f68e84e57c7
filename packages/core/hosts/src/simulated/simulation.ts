// How a feature extends the simulated machine.
import type { Clock, Logger } from "@pi-controller/runtime";
import type { Board } from "@pi-controller/schema";
import type { LocalFiles } from "../local/local-access.ts";
import type { ProgramResult, RootAccess } from "../root-access.ts";
import type { HostFaults } from "./simulated-place.ts";

/** What a simulated machine needs in order to run a feature's root actions. */
export interface Simulation {
  /**
   * Programs that the actions run, by the first words of their command line, such as `nft` or `systemctl poweroff`. They
   * take precedence over the machine's built-in programs.
   */
  readonly programs?: Readonly<Record<string, SimulatedProgram>>;
  /**
   * Executable files by absolute path, for programs that units and shell scripts run. They are real processes, with the
   * machine's `/usr/bin` first in `PATH` and its root folder as `HOME`.
   */
  readonly scripts?: Readonly<Record<string, string>>;
  /** Runs whenever the machine is switched on, before it boots, to create the files that an image would contain. */
  readonly install?: (machine: MachineView) => Promise<void>;
  /** Runs at every boot, before units start. */
  readonly boot?: (machine: MachineView) => Promise<void>;
}

/** @param args everything after the program's name */
export type SimulatedProgram = (
  args: readonly string[],
  machine: MachineView,
) => ProgramResult | Promise<ProgramResult>;

/** The simulated machine, as its programs see it. */
export interface MachineView extends Pick<RootAccess, "run"> {
  /** The folder that the machine uses as `/`. */
  readonly root: string;
  /** Files below `root`, unaffected by simulated faults. */
  readonly files: LocalFiles;
  readonly address: string;
  readonly board: Board;
  /** The version of Pi-Controller that a new machine has installed. */
  readonly version: string;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly systemd: {
    /** `systemctl`. */
    control(args: readonly string[]): Promise<ProgramResult>;
    /** `journalctl`. */
    journal(args: readonly string[]): ProgramResult;
    /** Stops all units. */
    shutDown(): Promise<void>;
  };
  faults(): Promise<HostFaults>;
  /** The machine's wall clock, in ms since 1970. */
  nowMs(): Promise<number>;
  setClock(nowMs: number): void;
  isTaken(port: number): Promise<boolean>;
  /** Switches the machine off, which also ends its peer. */
  powerOff(): void;
}

/** The result of a program that has succeeded. */
export function succeeded(stdout = ""): ProgramResult {
  return { exitCode: 0, stdout, stderr: "" };
}
