/** A sentence that names the candidate closest to a mistyped word, with a space in front; empty if none is close. */
export function didYouMean(typed: string, candidates: readonly string[]): string {
  const word = typed.toLowerCase();
  const limit = word.replace(/^-+/, "").length <= 4 ? 1 : 2;
  const [closest] = candidates
    .map((candidate) => ({ candidate, distance: editDistance(word, candidate.toLowerCase()) }))
    .filter(
      ({ candidate, distance }) =>
        distance <= limit || (word.length > 2 && candidate.toLowerCase().startsWith(word)),
    )
    .toSorted((one, other) => one.distance - other.distance);
  return closest === undefined ? "" : ` Did you mean “${closest.candidate}”?`;
}

/** Optimal string alignment distance: an insertion, a deletion, a substitution and a swap of neighbours each count 1. */
function editDistance(from: string, to: string): number {
  const rows = [Array.from({ length: to.length + 1 }, (_, index) => index)];
  const at = (row: number, column: number): number => rows[row]?.[column] ?? Number.POSITIVE_INFINITY;
  for (let row = 1; row <= from.length; row++) {
    const costs = [row];
    rows.push(costs);
    for (let column = 1; column <= to.length; column++) {
      const substitution = at(row - 1, column - 1) + (from[row - 1] === to[column - 1] ? 0 : 1);
      const isSwap = from[row - 1] === to[column - 2] && from[row - 2] === to[column - 1];
      const swap = isSwap ? at(row - 2, column - 2) + 1 : substitution;
      costs.push(Math.min(substitution, swap, at(row - 1, column) + 1, at(row, column - 1) + 1));
    }
  }
  return at(from.length, to.length);
}
