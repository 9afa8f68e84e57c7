import { describe, expect, it } from "vitest";
import { decodeJson, encodeJson } from "../json-payload.ts";
import { about, reportOf } from "../testing/swim-fixture.ts";
import { ProbeCodec } from "./messages.ts";

const message = (incarnation = 0) => ({
  report: reportOf("member-a", "alive", { bootEpoch: 1, incarnation }),
  updates: [],
});

describe("ProbeCodec", () => {
  it("encodes repeated and changed messages correctly", () => {
    const codec = new ProbeCodec();
    const news = {
      ...message(),
      updates: [about("member-b", "suspect", { by: "member-c", silentForMs: 5 })],
    };
    for (const sent of [message(), message(), news, message(1), message()]) {
      expect(decodeJson(codec.encode(sent))).toEqual(sent);
    }
  });

  it("decodes repeated and changed messages from each peer correctly", () => {
    const codec = new ProbeCodec();
    const news = { ...message(), updates: [about("member-b", "dead")] };
    for (const sent of [message(), message(), news, message(1), message(1), message()]) {
      for (const from of ["member-a", "member-z"]) {
        expect(codec.decode(from, encodeJson(sent))).toEqual(sent);
      }
    }
  });

  it("is not affected by later changes to the input buffer", () => {
    const codec = new ProbeCodec();
    const arrived = encodeJson(message());
    const tampered = Buffer.from(arrived);
    codec.decode("member-a", tampered);
    tampered.write("dead!", tampered.indexOf("alive"));
    expect(() => codec.decode("member-a", tampered)).toThrow("membership message");
    expect(codec.decode("member-a", arrived)).toEqual(message());
  });

  it("rejects an invalid message every time", () => {
    const codec = new ProbeCodec();
    const garbage = encodeJson({ report: { ...message().report, bootEpoch: 2 ** 60 }, updates: [] });
    for (let count = 0; count < 2; count++) {
      expect(() => codec.decode("member-a", garbage)).toThrow("membership message");
    }
  });

  it("decodes messages from more peers than its cache holds", () => {
    const codec = new ProbeCodec();
    for (let round = 0; round < 2; round++) {
      for (let number = 0; number < 600; number++) {
        expect(codec.decode(`member-${number}`, encodeJson(message(number)))).toEqual(message(number));
      }
    }
  });
});
