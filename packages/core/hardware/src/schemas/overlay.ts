/** An overlay that config.txt loads. */
export interface BootOverlay {
  readonly name: string;
  /** Its line, and where that is. */
  readonly source: string;
  /** Left out if they are unknown. */
  readonly pins?: readonly number[];
}

export function overlayAt(overlays: readonly BootOverlay[], gpio: number | null): BootOverlay | undefined {
  return overlays.find(({ pins }) => pins?.some((pin) => pin === gpio));
}

export function unknownOverlaysOf(overlays: readonly BootOverlay[]): { unknownOverlays?: string[] } {
  const unknownOverlays = overlays.flatMap(({ pins, source }) => (pins === undefined ? source : []));
  return unknownOverlays.length === 0 ? {} : { unknownOverlays };
}

export function unknownOverlayText(source: string): string {
  return `Check that ${source} needs none of your pins: which ones it uses is not known.`;
}
