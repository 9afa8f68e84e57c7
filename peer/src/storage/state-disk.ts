import { directoryDisk, type StateDisk } from "@pi-controller/feature/state";
import type { SpillFiles } from "./spill-files.ts";

export interface StateDiskComponents {
  readonly spillFiles: Pick<SpillFiles, "text">;
  /** Set while the member runs from a working copy in memory. */
  readonly refusal: Error | undefined;
}

/** A member's state files, each of which treats an unwritable disk as it has declared. @param directory may be the working copy */
export function stateDisk({ refusal, spillFiles }: StateDiskComponents, directory: string): StateDisk {
  const disk = directoryDisk(directory);
  return {
    ...disk,
    open(file) {
      if (file.whenFull === "spill") return spillFiles.text(file.name);
      if (refusal === undefined || !file.needsRealDisk) return disk.open(file);
      const refuse = () => Promise.reject(refusal);
      return { ...disk.open(file), write: refuse, checkWritable: refuse, remove: refuse, copyAside: refuse };
    },
  };
}
