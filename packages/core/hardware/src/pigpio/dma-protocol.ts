// What the peer, the output guard and `dma-program.ts` agree on. README.md describes the messages.

/** Holds the socket and the markers. pi-controller-pwm.socket creates it. */
export const DMA_DIRECTORY = "/run/pi-controller-pwm";
/** GPIO0 and GPIO1 belong to a HAT's EEPROM. */
export const DMA_LINES: readonly number[] = Array.from({ length: 26 }, (_, index) => index + 2);
/** After this long the peer gives up on a command, so the program must no longer obey it. */
export const ANSWER_MS = 1_000;

/** A symbolic link that can be opened only while DMA does not drive the line. */
export function markerOf(directory: string, line: number): string {
  return `${directory}/${line}`;
}

/** CLOCK_MONOTONIC, which both processes share. */
export function machineMs(): number {
  return Number(process.hrtime.bigint() / 1_000_000n);
}
