import type { SimulatedControl } from "./simulated-machine.ts";
import {
  type WatchedFile,
  type WatchedFileComponents,
  type WatchedFileOptions,
  watchedFile,
} from "./watched-file.ts";

/** Faults that can be injected into a simulated board. */
const boardFaults = ["overheat", "brown-out", "worn-disk"] as const;
export type BoardFault = (typeof boardFaults)[number];

/**
 * Parses fault names separated by whitespace or commas, ignoring case.
 *
 * @returns the faults, and the first few unrecognized words, truncated
 */
export function parseBoardFaults(text: string): {
  readonly faults: ReadonlySet<BoardFault>;
  readonly unknown: readonly string[];
} {
  const words = text.toLowerCase().split(/[\s,]+/);
  const faults = new Set(boardFaults.filter((fault) => words.includes(fault)));
  const known: ReadonlySet<string> = new Set(["", ...boardFaults]);
  const unknown = [...new Set(words.filter((word) => !known.has(word)))];
  return { faults, unknown: unknown.slice(0, 5).map((word) => word.slice(0, 40)) };
}

/** Sets exactly these faults on a simulated board and clears the rest. */
function applyBoardFaults(control: SimulatedControl, faults: ReadonlySet<BoardFault>): void {
  if (faults.has("overheat")) control.overheat();
  else control.cool();
  if (faults.has("brown-out")) control.brownOut();
  else control.restoreVoltage();
  if (faults.has("worn-disk")) control.wearOutDisk();
  else control.replaceDisk();
}

export interface FaultFileComponents extends WatchedFileComponents {
  readonly control: SimulatedControl;
}

const READ_DELAY_MS = 500;
/** The file holds only a few words. */
const MAX_BYTES = 1_024;

/**
 * Lets another process inject faults into a simulated board by writing their names to a file. A missing or empty file
 * means no faults.
 */
export function faultFile(
  components: FaultFileComponents,
  { file }: Pick<WatchedFileOptions, "file">,
): WatchedFile {
  const { logger, control } = components;
  return watchedFile(components, {
    name: "simulated-faults",
    file,
    delayMs: READ_DELAY_MS,
    maxBytes: MAX_BYTES,
    onText(text) {
      const { faults, unknown } = parseBoardFaults(text);
      if (unknown.length > 0) {
        logger.warn(
          { file, unknown },
          `Unknown faults for a simulated board; valid faults are ${boardFaults.join(", ")}`,
        );
      }
      applyBoardFaults(control, faults);
      logger.info({ faults: [...faults] }, told(faults));
    },
  });
}

function told(faults: ReadonlySet<BoardFault>): string {
  return faults.size === 0 ? "The simulated board has no faults" : "Applied faults to the simulated board";
}
