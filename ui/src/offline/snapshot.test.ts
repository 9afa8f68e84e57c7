import { familyRules } from "@pi-controller/devices/contract";
import type { EntryNode } from "@pi-controller/schema";
import { describe, expect, it } from "vitest";
import { device } from "../devices/devices.fixture.ts";
import { ageText, isStillOwn, loginOf, roomsOf } from "./snapshot.ts";

const ada = { userId: "ada", rules: familyRules() };
const entry = (id: string, state: EntryNode["state"], url: string): EntryNode => ({
  id,
  name: id,
  state,
  apiUrls: [url],
});
const nodes = [
  entry("a", "alive", "https://10.0.0.1:8080"),
  entry("b", "dead", "https://10.0.0.2:8080"),
  entry("c", "alive", "http://10.0.0.3:8080"),
  entry("d", "alive", "https://evil.example"),
];
const login = loginOf(
  { node: "a", nodeName: "pi-a", nodes },
  ada,
  new URL("https://pi-a.local:8080/devices"),
);

describe("roomsOf", () => {
  it("keeps only what a tile shows", () => {
    expect(roomsOf([device("pump", { displayName: "Pump", room: "Shed" })])).toEqual([
      {
        name: "Shed",
        tiles: [{ displayName: "Pump", text: "Off", symbol: expect.any(String), isWide: false }],
      },
    ]);
  });

  it("keeps at most 500 tiles", () => {
    const many = Array.from({ length: 501 }, (_, index) => device(`lamp-${index}`));
    expect(roomsOf(many)[0]?.tiles).toHaveLength(500);
  });
});

describe("loginOf", () => {
  it("lists the other members' addresses with TLS, alive ones first", () => {
    expect(login.others.map(({ url }) => url)).toEqual(["https://10.0.0.3:8080", "https://10.0.0.2:8080"]);
  });
});

describe("isStillOwn", () => {
  const status = { state: "member", node: "a", principal: ada } as const;

  it("holds for the same user on the same node", () => {
    expect(isStillOwn(login, status)).toBe(true);
  });

  it("holds if another member has taken over the address", () => {
    expect(isStillOwn(login, { ...status, node: "b", principal: null })).toBe(true);
  });

  it.each([
    ["the end of the session", { principal: null }],
    ["a change of user", { principal: { ...ada, userId: "bob" } }],
    ["the loss of all devices", { principal: { ...ada, rules: [] } }],
    ["a login on another member", { node: "b" }],
    ["a reset of the node", { state: "unclaimed", node: "x", principal: null }],
    ["a change of mesh", { node: "x", principal: null }],
  ] as const)("ends with %s", (_, change) => {
    expect(isStillOwn(login, { ...status, ...change } as Parameters<typeof isStillOwn>[1])).toBe(false);
  });
});

describe("ageText", () => {
  it("gives the age in words", () => {
    expect(ageText(0, 300_000)).toBe("5 min ago");
  });

  it("claims no age if the clock has been set back", () => {
    expect(ageText(300_000, 0)).toBe("some time ago");
  });
});
