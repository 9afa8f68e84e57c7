import { HISTORY_LENGTH, type OwnEdit, type OwnEdits } from "../resources/own-edits.ts";

type Row = OwnEdit & { readonly kind: string };

/** A node's accepted edits, in memory. */
export class MemoryEdits implements OwnEdits {
  /** It is replaced and never changed, so a test can keep it and put it back. */
  rows: readonly Row[] = [];
  /** Makes writes fail. */
  writeError: Error | undefined;

  async heads(kind: string): Promise<string[]> {
    return this.rows.filter((row) => row.kind === kind && row.isHead).map(({ record }) => record);
  }

  async history(kind: string, id: string): Promise<string[]> {
    return this.rows.filter((row) => row.kind === kind && row.id === id).map(({ record }) => record);
  }

  async write(kind: string, edits: readonly OwnEdit[]): Promise<void> {
    if (this.writeError !== undefined) throw this.writeError;
    for (const edit of edits) {
      const isOfPart = (row: Row) => row.kind === kind && row.id === edit.id && row.part === edit.part;
      const rows = [
        ...this.rows.filter((row) => !isOfPart(row) || row.digest !== edit.digest),
        { ...edit, kind },
      ];
      const past = rows
        .filter((row) => isOfPart(row) && !row.isHead)
        .sort((one, other) => other.version - one.version);
      this.rows = rows.filter((row) => past.indexOf(row) < HISTORY_LENGTH);
    }
  }
}
