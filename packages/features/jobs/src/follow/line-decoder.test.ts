import { expect, it } from "vitest";
import { LineDecoder } from "./line-decoder.ts";

function linesOf(...chunks: readonly Uint8Array[]): string[] {
  const decoder = new LineDecoder();
  return [...chunks.flatMap((chunk) => decoder.push(chunk)), ...decoder.end()];
}

it.each([
  ["keeps tabs, empty lines and an unterminated last line", "a\tb\n\nc", ["a\tb", "", "c"]],
  ["handles Windows line endings", "a\r\n\r\nb\r\r\n", ["a", "", "b"]],
  ["keeps only the last state of a progress line", "\r5%\r10%\r100%\r\nnext\r", ["100%", "next"]],
  ["removes colours and cursor movement", "\x1b[31mred\x1b[0m\x1b[1A\x1b[2K\x1bM\x1b(0!\n", ["red!"]],
  ["removes titles and links", "\x1b]0;title\x07a\x1b]8;;file:///x\x1b\\b\n", ["ab"]],
  ["replaces other control characters", "a\b\x9b\v\u2028\x1b\n", [`a${"\ufffd".repeat(5)}`]],
  ["replaces bidirectional control characters", "\u202eab\u2067\u200f\n", ["\ufffdab\ufffd\ufffd"]],
  ["keeps other scripts and emoji", "größe 温度 👩‍🔬\n", ["größe 温度 👩‍🔬"]],
])("%s, regardless of chunk boundaries", (_name, text, expected) => {
  const bytes = Buffer.from(text);
  for (let at = 0; at <= bytes.length; at++) {
    expect(linesOf(bytes.subarray(0, at), bytes.subarray(at)), `split at ${at}`).toEqual(expected);
  }
  expect(linesOf(...Array.from(bytes, (byte) => Uint8Array.of(byte)))).toEqual(expected);
});

it("splits a very long line", () => {
  const decoder = new LineDecoder();
  expect(decoder.push(Buffer.alloc(40_000, "x")).map(({ length }) => length)).toEqual([16_384, 16_384]);
  expect(decoder.pending).toHaveLength(40_000 - 2 * 16_384);
});
