import { join } from "node:path";
import { faultFile, linuxMachine, type Machine, simulatedMachine } from "@pi-controller/hardware";
import type { Clock, Logger, Random, Service } from "@pi-controller/runtime";
import type { Config } from "../config/config.ts";

const SIMULATED_BOARD = /^simulated-(.+)$/;
/** File in the data directory that injects faults into a simulated board. */
const FAULT_FILE = "board-faults";

/** Whether this peer runs on a simulated board. */
export function isSimulated(config: Pick<Config, "board">): boolean {
  return SIMULATED_BOARD.test(config.board);
}

/**
 * Creates the machine that this peer measures: the real one, or the configured simulation.
 *
 * @returns the machine, and the services that it needs
 */
export function createMachine(
  components: { readonly clock: Clock; readonly random: Random; readonly logger: Logger },
  config: Pick<Config, "board" | "name" | "dataDir">,
): { readonly machine: Machine; readonly services: readonly Service[] } {
  const [, board] = SIMULATED_BOARD.exec(config.board) ?? [];
  if (board === undefined) return { machine: linuxMachine(components), services: [] };
  const machine = simulatedMachine(components, {
    board: board as SimulatedBoard,
    hostname: config.name,
    serialSeed: `${config.name} ${config.dataDir}`,
  });
  const faults = faultFile(
    { ...components, control: machine.control },
    { file: join(config.dataDir, FAULT_FILE) },
  );
  return { machine, services: [faults] };
}

type SimulatedBoard = Parameters<typeof simulatedMachine>[1]["board"];
