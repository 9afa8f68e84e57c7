import { describe, expect, it } from "vitest";
import { decodeFrames, parseExit } from "./run-files.ts";

const frame = (stream: number, text: string) => Buffer.from([stream, 0, text.length, ...Buffer.from(text)]);
const decoded = (segment: Buffer, skipBytes: number) =>
  decodeFrames(segment, skipBytes).map(({ data, stream }) => `${stream}:${Buffer.from(data).toString()}`);

describe("decodeFrames", () => {
  const segment = Buffer.concat([frame(1, "ab"), frame(1, "c"), frame(2, "de"), frame(1, "fg")]);

  it.each([
    [0, ["stdout:abc", "stderr:de", "stdout:fg"]],
    [1, ["stdout:bc", "stderr:de", "stdout:fg"]],
    [4, ["stderr:e", "stdout:fg"]],
    [7, []],
  ])("decodes the streams separately and in order, starting at byte %i", (skipBytes, chunks) => {
    expect(decoded(segment, skipBytes)).toEqual(chunks);
  });

  it.each([1, 2, 3, 4])("skips a frame that is missing its last %i bytes", (missing) => {
    expect(decoded(segment.subarray(0, -missing), 0)).toEqual(["stdout:abc", "stderr:de"]);
  });
});

describe("parseExit", () => {
  it.each([
    ["exited 768\n", { exitCode: 3, signal: null, reason: "exited" }],
    ["stopped 15\n", { exitCode: null, signal: "SIGTERM", reason: "stopped" }],
    ["exited 139\n", { exitCode: null, signal: "SIGSEGV", reason: "exited" }],
    ["deadline -\n", { exitCode: null, signal: null, reason: "deadline" }],
    ["", { exitCode: null, signal: null, reason: "lost" }],
  ])("reads %j", (text, exit) => {
    expect(parseExit(text)).toEqual(exit);
  });
});
