import { plainText, type Terminal } from "@pi-controller/cli-kit";
import type { Run } from "../contract/index.ts";
import { type JobOutput, type OutputLine, OutputLines } from "../follow/index.ts";

const TAB_WIDTH = 8;
/** The first character that a terminal may draw two columns wide. */
const FIRST_WIDE = 0x1100;
const MIN_WRAP_WIDTH = 20;

/** Prints the output of runs: each line after its node's name, or else the bytes as they are. */
export class OutputPrinter {
  readonly #terminal: Terminal;
  readonly #isRaw: boolean;
  readonly #lines = new OutputLines();
  #nameWidth = 0;
  #hasGap = false;

  constructor(terminal: Terminal, { isRaw }: { readonly isRaw: boolean }) {
    this.#terminal = terminal;
    this.#isRaw = isRaw;
  }

  /** Whether a node has discarded a part of the raw output, which a program that reads it cannot tell. */
  get hasGap(): boolean {
    return this.#hasGap;
  }

  /** Makes room for these names, so that the lines of all nodes are aligned. */
  align(nodeNames: readonly string[]): void {
    this.#nameWidth = Math.max(this.#nameWidth, ...nodeNames.map(({ length }) => length));
  }

  async print(output: readonly JobOutput[]): Promise<void> {
    if (!this.#isRaw) return this.#printLines(this.#lines.push(output));
    this.#hasGap ||= output.some(({ stream }) => stream === "system");
    for (const part of output) {
      if (part.stream === "system") await this.#printLines(this.#lines.push([part]));
      else await this.#terminal.write(part.stream, part.bytes);
    }
  }

  /** Prints the last lines of a run, or of all runs, if they have no line end. */
  flush(run?: Run): Promise<void> {
    return this.#printLines(this.#lines.end(run?.id));
  }

  /** One write for each stretch of lines from the same stream, which keeps their order. */
  async #printLines(lines: readonly OutputLine[]): Promise<void> {
    let text = "";
    for (const [index, line] of lines.entries()) {
      text += this.#format(line);
      if (lines[index + 1]?.stream === line.stream) continue;
      await this.#terminal.write(line.stream === "stdout" ? "stdout" : "stderr", Buffer.from(text));
      text = "";
    }
  }

  #format({ run, stream, text }: OutputLine): string {
    const name = plainText(run.nodeName);
    if (stream === "system") return `${name}: ${text}\n`;
    const prefix = `${name.padEnd(this.#nameWidth)} | `;
    const { columns } = this.#terminal;
    const rows =
      columns === undefined ? [text] : wrap(text, Math.max(MIN_WRAP_WIDTH, columns - prefix.length));
    return rows.map((row) => `${prefix}${row}\n`).join("");
  }
}

/**
 * Breaks a line into rows. If the terminal did that, a job could pad a line so that its next row starts with another node's name.
 * Widths are overestimated, which only breaks a row early.
 */
function wrap(text: string, width: number): string[] {
  const rows: string[] = [];
  let row = "";
  let used = 0;
  for (const character of text) {
    const shown = character === "\t" ? " ".repeat(TAB_WIDTH - (used % TAB_WIDTH)) : character;
    const needed = (shown.codePointAt(0) ?? 0) >= FIRST_WIDE ? 2 : shown.length;
    if (used + needed > width) {
      rows.push(row);
      row = "";
      used = 0;
    }
    row += shown;
    used += needed;
  }
  return [...rows, row];
}
