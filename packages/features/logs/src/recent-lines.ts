/** A log line with its sequence number. */
export interface NumberedLine {
  readonly number: number;
  readonly text: string;
}

const MAX_CHARACTERS = 500_000;
/** An error with its stack trace takes about 3,000. */
const MAX_LINE_CHARACTERS = 16_000;

/** A writable sink that keeps the last lines of a log in memory. */
export class RecentLines {
  readonly #maxCharacters: number;
  #lines: NumberedLine[] = [];
  #characters = 0;
  #last = 0;

  constructor({ maxCharacters = MAX_CHARACTERS }: { readonly maxCharacters?: number } = {}) {
    this.#maxCharacters = maxCharacters;
  }

  write(line: string): void {
    const text = line.length > MAX_LINE_CHARACTERS ? line.slice(0, MAX_LINE_CHARACTERS) : line;
    this.#lines.push({ number: ++this.#last, text });
    this.#characters += text.length;
    if (this.#characters > this.#maxCharacters) this.#forgetOldest();
  }

  /** The number of the newest line; 0 if there is none. */
  get last(): number {
    return this.#last;
  }

  /** @returns the retained lines after this number */
  after(number: number): readonly NumberedLine[] {
    const first = this.#lines[0]?.number ?? 0;
    return this.#lines.slice(Math.max(0, number + 1 - first));
  }

  /** Drops a tenth at once, so that most writes need no trimming. */
  #forgetOldest(): void {
    let count = 0;
    while (this.#characters > this.#maxCharacters * 0.9) {
      this.#characters -= this.#lines[count++]?.text.length ?? this.#characters;
    }
    this.#lines = this.#lines.slice(count);
  }
}
