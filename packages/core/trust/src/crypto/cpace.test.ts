import { bytesToNumberLE } from "@noble/curves/utils.js";
import { describe, expect, it } from "vitest";
import { startCpace } from "./cpace.ts";
import { utf8 } from "./encoding.ts";

const bytes = (text: string) => Buffer.from(text, "hex");
const hex = (value: Uint8Array | undefined) => value && Buffer.from(value).toString("hex");
/** The inputs of the specification's test vector for ristretto255. */
const input = {
  password: utf8("Password"),
  channel: utf8("\x0bA_initiator\x0bB_responder"),
  session: bytes("7e4b4791d6a8ef019b936c79fb7f2c57"),
  associated: [utf8("ADa"), utf8("ADb")],
} as const;

describe("CPace", () => {
  it("gives the shares and the key of the specification's test vector", () => {
    const initiator = startCpace(
      { ...input, role: "initiator" },
      bytesToNumberLE(bytes("da3d23700a9e5699258aef94dc060dfda5ebb61f02a5ea77fad53f4ff0976d08")),
    );
    const responder = startCpace(
      { ...input, role: "responder" },
      bytesToNumberLE(bytes("d2316b454718c35362d83d69df6320f38578ed5984651435e2949762d900b80d")),
    );
    expect(hex(initiator.share)).toBe("d6bac480f2c386c394efc7c47adb9925dcd2630b64f240c50f8d0eec482b9157");
    expect(hex(responder.share)).toBe("3ea7e0b19560d7c0b0f5734f63b955286dfa8232b5ebe63324e2d9e7433f7258");
    const key =
      "b69effbf61b51d56401c0f65601abe428de8206feaaf0e32198896dcae7b35cd" +
      "2b38950a39dfd5d4a79164614c2984f7daa460b588c1e80c3fa2068af7900447";
    expect(hex(initiator.finish(responder.share))).toBe(key);
    expect(hex(responder.finish(initiator.share))).toBe(key);
  });

  it.each(["password", "channel", "session"])("gives different keys if the %s differs", (field) => {
    const initiator = startCpace({ ...input, role: "initiator" });
    const responder = startCpace({ ...input, role: "responder", [field]: utf8("another") });
    expect(hex(initiator.finish(responder.share))).not.toBe(hex(responder.finish(initiator.share)));
  });

  it("rejects the neutral element, and a share that is not an element", () => {
    const party = startCpace({ ...input, role: "responder" });
    expect(party.finish(new Uint8Array(32))).toBeUndefined();
    expect(party.finish(new Uint8Array(32).fill(0xff))).toBeUndefined();
  });
});
