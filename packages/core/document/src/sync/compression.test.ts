import { randomBytes } from "node:crypto";
import { MAX_REQUEST_BYTES } from "@pi-controller/mesh";
import { describe, expect, test } from "vitest";
import { compressFrame, decompressFrame } from "./compression.ts";
import { encodeFrame } from "./messages.ts";

const frameOf = (part: Uint8Array) => encodeFrame({}, [part]);

describe("compression", () => {
  test.each([
    ["small", new Uint8Array(10_000)],
    ["incompressible", randomBytes(1e6)],
  ])("does not compress a frame that is %s", (_name, part) => {
    const frame = frameOf(part);
    expect(decompressFrame(compressFrame(frame))).toBe(frame);
  });

  test.each([
    ["is truncated", compressFrame(frameOf(new Uint8Array(1e6))).subarray(0, 100)],
    ["expands too far", compressFrame(frameOf(new Uint8Array(MAX_REQUEST_BYTES)))],
  ])("rejects data that %s", (_name, bytes) => {
    expect(() => decompressFrame(bytes)).toThrow(expect.objectContaining({ code: "INVALID_ARGUMENT" }));
  });
});
