/** A longer line is split, so that output without line ends cannot fill the reader's memory. */
const MAX_LINE_LENGTH = 16_384;

/** ECMA-48 control sequences (colours, cursor movement), control strings (window titles, links) and short escapes. */
// oxlint-disable-next-line no-control-regex
const ESCAPE_SEQUENCE = /\x1b(?:\[[0-?]*[ -/]*[@-~]|[\]PX^_][^\x07\x1b]*(?:\x07|\x1b\\)|[ -/]*[0-~])/g;
/** Control characters except the tab, line separators, and the controls that reorder text (UAX #9). */
const UNPRINTABLE = /(?!\t)[\p{Cc}\p{Zl}\p{Zp}\p{Bidi_Control}]/gu;

/** Turns one stream of a job's output, which is untrusted, into lines that are safe to show as text. */
export class LineDecoder {
  readonly #utf8 = new TextDecoder();
  #pending = "";

  /** @returns the lines that this chunk completes. Chunks may end anywhere, even inside a character. */
  push(chunk: Uint8Array): string[] {
    const text = this.#pending + this.#utf8.decode(chunk, { stream: true });
    const lines = text.split("\n").map(lastState).flatMap(splitLongLine);
    // The carriage return is kept, so that the next chunk replaces the line.
    this.#pending = `${lines.pop() ?? ""}${text.endsWith("\r") ? "\r" : ""}`;
    return lines.map(printable);
  }

  /** The line that has no line end yet. */
  get pending(): string {
    return printable(lastState(this.#pending));
  }

  /** Ends the stream. @returns its last line, if that had no line end */
  end(): string[] {
    const rest = lastState(this.#pending + this.#utf8.decode());
    this.#pending = "";
    return rest === "" ? [] : [printable(rest)];
  }
}

/** Progress bars redraw their line after a carriage return. Passing that on would let a job overwrite its node's name. */
function lastState(line: string): string {
  return line.split("\r").findLast((state) => state !== "") ?? "";
}

function splitLongLine(line: string): string[] {
  if (line.length <= MAX_LINE_LENGTH) return [line];
  return line.match(new RegExp(`.{1,${MAX_LINE_LENGTH}}`, "gsu")) ?? [];
}

function printable(line: string): string {
  return line.replace(ESCAPE_SEQUENCE, "").replace(UNPRINTABLE, "\ufffd");
}
