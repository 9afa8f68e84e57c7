import { Readable } from "node:stream";
import type { Terminal } from "../terminal.ts";

/** A terminal that records its output. `answers` overrides its members, for example to answer questions. */
export function testTerminal(answers: Partial<Terminal> = {}) {
  const printed: string[] = [];
  const notes: string[] = [];
  const terminal: Terminal = {
    print: (text) => void printed.push(text),
    write: async (stream, bytes) =>
      void (stream === "stdout" ? printed : notes).push(Buffer.from(bytes).toString()),
    openInput: () => Readable.from([]),
    openRaw: () => ({ size: () => ({ columns: 80, rows: 24 }), close: () => {} }),
    printFile: async (content) => {
      for await (const chunk of content) printed.push(Buffer.from(chunk).toString("latin1"));
    },
    note: (text) => void notes.push(text),
    isInteractive: true,
    isAnimated: false,
    columns: undefined,
    ask: async () => "",
    askSecret: async (question) => `answer to ${question}`,
    readInput: async () => Buffer.alloc(0),
    ...answers,
  };
  return { terminal, printed, notes };
}
