const [ENTER, TILDE, DOT] = [0x0d, 0x7e, 0x2e];

/** Finds ssh's escape sequence in typed input: `~.` at the start of a line hangs up, and `~~` there types one tilde. */
export class EscapeFilter {
  #state: "line start" | "after tilde" | "in line" = "line start";

  /** @returns the bytes to pass on, and whether the user asked to hang up */
  feed(bytes: Uint8Array): { readonly input: Uint8Array; readonly hangsUp: boolean } {
    const input: number[] = [];
    for (const byte of bytes) {
      if (this.#state === "line start" && byte === TILDE) {
        this.#state = "after tilde";
        continue;
      }
      if (this.#state === "after tilde") {
        if (byte === DOT) return { input: Uint8Array.from(input), hangsUp: true };
        if (byte !== TILDE) input.push(TILDE);
      }
      input.push(byte);
      this.#state = byte === ENTER ? "line start" : "in line";
    }
    return { input: Uint8Array.from(input), hangsUp: false };
  }
}
