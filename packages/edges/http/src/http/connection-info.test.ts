import { connect } from "node:net";
import { isLoopback } from "@pi-controller/runtime";
import { describe, expect, it } from "vitest";
import { WebSocket } from "ws";
import { nodeId } from "../testing/samples.ts";
import { asUser, startApi } from "../testing/start-api.ts";
import { clientFilter, normalAddress } from "./connection-info.ts";

describe("normalAddress", () => {
  it.each([
    ["10.1.2.3", "10.1.2.3"],
    ["::ffff:10.1.2.3", "10.1.2.3"],
    ["FE80:0:0::1%eth0", "fe80::1"],
    ["2001:0db8:0:0:0:0:0:1", "2001:db8::1"],
    ["", ""],
  ])("normalizes %j to %j", (address, normal) => {
    expect(normalAddress(address)).toBe(normal);
  });
});

describe("isLoopback", () => {
  it.each(["127.0.0.1", "127.9.9.9", "::1"])("is true for %s", (address) => {
    expect(isLoopback(address)).toBe(true);
  });
  it.each(["128.0.0.1", "10.0.0.1", "::2", "", "localhost", "127.evil"])("is false for %j", (address) => {
    expect(isLoopback(address)).toBe(false);
  });
});

describe("clientFilter", () => {
  it("allows all addresses by default", () => {
    expect(clientFilter([])("203.0.113.9")).toBe(true);
  });
  it("allows only the configured networks and loopback", () => {
    const isAllowed = clientFilter(["192.168.1.0/24", "fd00::/8", "203.0.113.9"]);
    for (const address of ["192.168.1.77", "fd12::1", "203.0.113.9", "127.0.0.1", "::1"]) {
      expect(isAllowed(address), address).toBe(true);
    }
    for (const address of ["192.168.2.1", "fe80::1", "203.0.113.8", "", "nonsense"]) {
      expect(isAllowed(address), address).toBe(false);
    }
  });
  it.each(["192.168.1.0/33", "nonsense", "fd00::/129", "", "1.2.3.4/", "10.0.0.0/8/8"])(
    "rejects %j as a network",
    (network) => {
      expect(() => clientFilter([network])).toThrow(/is not a valid network/);
    },
  );
});

const login = { userName: "ada", password: "nonsense, but long" };

/** Logs in as if through a proxy on this machine. `fetch` would not send these headers. */
async function logIn(url: string, headers: Readonly<Record<string, string>>): Promise<string> {
  const { hostname, port } = new URL(url);
  const body = JSON.stringify(login);
  const lines = Object.entries({
    host: "127.0.0.1",
    connection: "close",
    "content-type": "application/json",
    "content-length": String(body.length),
    ...headers,
  }).map(([name, value]) => `${name}: ${value}`);
  const socket = connect(Number(port), hostname);
  socket.end(`POST /api/v2/session HTTP/1.1\r\n${lines.join("\r\n")}\r\n\r\n${body}`);
  return (await socket.toArray()).join("");
}

describe("behind a TLS-terminating proxy", () => {
  it("an https origin is accepted with X-Forwarded-Proto or Sec-Fetch-Site", async () => {
    const { url } = await startApi();
    const origin = { origin: "https://127.0.0.1" };
    expect(await logIn(url, origin)).toContain("other origins");
    const passedOn = [
      { ...origin, "x-forwarded-proto": "https" },
      { ...origin, "sec-fetch-site": "same-origin" },
    ];
    for (const headers of passedOn) expect(await logIn(url, headers)).not.toContain("other origins");
    const forged = { origin: "https://evil.example.org", "x-forwarded-proto": "https" };
    expect(await logIn(url, forged)).toContain("other origins");
  });

  it("a WebSocket stream can be opened", async () => {
    const { url } = await startApi();
    const { host } = new URL(url);
    const socket = new WebSocket(`ws://${host}/api/v2/events`, {
      headers: { ...asUser("ada"), origin: `https://${host}`, "x-forwarded-proto": "https" },
    });
    await new Promise((resolve, reject) => socket.once("message", resolve).once("error", reject));
    socket.terminate();
  });

  it("the client address comes from X-Forwarded-For only for trusted proxies", async () => {
    const addressOf = async (trustedProxies: readonly string[], forwardedFor: string) => {
      const { url, security } = await startApi({ trustedProxies });
      const path = `${url}/api/v2/nodes/${nodeId(4)}`;
      await fetch(path, { method: "DELETE", headers: { ...asUser("ada"), "x-forwarded-for": forwardedFor } });
      return security.records.at(-1)?.address;
    };
    expect(await addressOf(["127.0.0.1"], "203.0.113.9, 192.168.1.7")).toBe("192.168.1.7");
    expect(await addressOf(["127.0.0.1", "192.168.1.0/24"], "203.0.113.9:80, 192.168.1.7")).toBe(
      "203.0.113.9",
    );
    expect(await addressOf(["127.0.0.1"], "nonsense")).toBe("127.0.0.1");
    expect(await addressOf([], "192.168.1.7")).toBe("127.0.0.1");
  });

  it("the allowed networks apply to the forwarded client address", async () => {
    const { url } = await startApi({ trustedProxies: ["127.0.0.1"], allowedNetworks: ["192.168.1.0/24"] });
    const statusFor = async (address: string) =>
      (await fetch(`${url}/healthz`, { headers: { "x-forwarded-for": address } })).status;
    expect([await statusFor("192.168.1.7"), await statusFor("203.0.113.9")]).toEqual([200, 403]);
  });
});
