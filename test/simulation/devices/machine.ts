// What a simulated node keeps across its processes.
import { MemoryEdits } from "@pi-controller/feature/testing/memory-edits";
import { diskWith, MemoryFile } from "../../../packages/features/devices/src/testing/memory-files.ts";

export interface Machine {
  readonly definitionsFile: MemoryFile;
  readonly statesFile: MemoryFile;
  readonly snapshotsFile: MemoryFile;
  readonly rulesFile: MemoryFile;
  readonly ownEdits: MemoryEdits;
  readonly appliedChangesFile: MemoryFile;
  readonly appliedDeviceChangesFile: MemoryFile;
  /** The levels in its config.txt, as JSON. */
  readonly bootLevelsFile: MemoryFile;
  bootId: string;
  /** How far its wall clock is off. */
  clockErrorMs: number;
}

export function newMachine(): Machine {
  return {
    definitionsFile: new MemoryFile(),
    statesFile: new MemoryFile(),
    snapshotsFile: new MemoryFile(),
    rulesFile: new MemoryFile(),
    ownEdits: new MemoryEdits(),
    appliedChangesFile: new MemoryFile(),
    appliedDeviceChangesFile: new MemoryFile(),
    bootLevelsFile: new MemoryFile(),
    bootId: "first",
    clockErrorMs: 0,
  };
}

export function diskOf(machine: Machine): ReturnType<typeof diskWith> {
  return diskWith({
    "devices.json": machine.definitionsFile,
    "device-states.json": machine.statesFile,
    "device-changes-applied.json": machine.appliedDeviceChangesFile,
    "rules.json": machine.rulesFile,
    "rule-changes-applied.json": machine.appliedChangesFile,
    "snapshots.json": machine.snapshotsFile,
  });
}
