/** A valid node id for fixtures, which is the same for the same number in every package. */
export function sampleNodeId(number: number): string {
  return `12D3KooWNode${String(number).padStart(6, "0")}`;
}
