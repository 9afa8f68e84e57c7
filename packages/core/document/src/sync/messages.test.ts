import { describe, expect, test } from "vitest";
import * as z from "zod";
import { decodeFrame, encodeFrame } from "./messages.ts";

const schema = z.object({ name: z.string() });
const bytes = (...values: number[]) => Uint8Array.from(values);

describe("a frame", () => {
  test("round-trips a header and parts, including empty ones", () => {
    const frame = decodeFrame(schema, encodeFrame({ name: "x" }, [bytes(1, 2), bytes(), bytes(3)]));
    expect(frame.header).toEqual({ name: "x" });
    expect(frame.parts.map((part) => [...part])).toEqual([[1, 2], [], [3]]);
  });

  const whole = encodeFrame({ name: "x" }, [bytes(1, 2, 3)]);
  const broken: Record<string, Uint8Array> = {
    "no bytes": bytes(),
    "a truncated length": bytes(0, 0),
    "a truncated header": whole.subarray(0, 10),
    "a truncated part": whole.subarray(0, whole.length - 1),
    "trailing bytes": Buffer.concat([whole, bytes(0)]),
    "a header that is not JSON": Buffer.concat([bytes(0, 0, 0, 2), Buffer.from("{!")]),
    "a malformed header": encodeFrame({ name: 1 }, []),
    "no header": Buffer.concat([bytes(0, 0, 0, 4), Buffer.from("null")]),
    "too many parts": encodeFrame(
      { name: "x" },
      Array.from({ length: 2000 }, () => bytes()),
    ),
  };
  test.each(Object.keys(broken))("is rejected if it has %s", (name) => {
    expect(() => decodeFrame(schema, broken[name] as Uint8Array)).toThrowError(
      expect.objectContaining({ code: "INVALID_ARGUMENT" }),
    );
  });
});
