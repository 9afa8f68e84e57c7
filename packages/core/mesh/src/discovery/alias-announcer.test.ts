import { describe, expect, it } from "vitest";
import { aliasTopic } from "./alias-announcer.ts";
import type { LocalInterface } from "./interfaces.ts";

const topic = () => aliasTopic("wiki.local", () => ["10.0.0.99"]);
const eth0: LocalInterface = {
  name: "eth0",
  family: "IPv4",
  address: "10.0.0.1",
  addresses: ["10.0.0.1", "10.0.0.99", "fd00::1", "fe80::1"],
  loopback: false,
  networks: ["10.0.0.1/24"],
  infos: [],
};

describe("aliasTopic", () => {
  it("leaves out virtual and link-local addresses", () => {
    expect(topic().announced?.(eth0)?.host).toEqual({
      name: "wiki.local",
      addresses: ["10.0.0.1", "fd00::1"],
    });
  });

  it("is silent on loopback", () => {
    expect(topic().announced?.({ ...eth0, loopback: true })).toBeUndefined();
  });
});
