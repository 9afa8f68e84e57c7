import { describe, expect, it } from "vitest";
import { apiUrlsOf, joinOriginsOf, multiaddrOf, tcpPortOf } from "./addresses.ts";

describe("listen addresses", () => {
  it("convert to multiaddrs with a port", () => {
    expect(multiaddrOf("192.168.1.2", 4101)).toBe("/ip4/192.168.1.2/tcp/4101");
    expect(multiaddrOf("::1", 0)).toBe("/ip6/::1/tcp/0");
    expect(tcpPortOf("/ip4/127.0.0.1/tcp/4101/p2p/12D3")).toBe(4101);
    expect(tcpPortOf(undefined)).toBeUndefined();
  });

  it("give https URLs, or an http URL if there is only loopback", () => {
    const addresses = ["/ip4/192.168.1.2/tcp/1/p2p/x", "/ip6/fd00::2/tcp/1", "/ip4/127.0.0.1/tcp/1"];
    expect(apiUrlsOf(addresses, 8080)).toEqual(["https://192.168.1.2:8080", "https://[fd00::2]:8080"]);
    expect(apiUrlsOf(["/ip4/127.0.0.1/tcp/1", "/ip4/127.0.0.1/tcp/2"], 81)).toEqual(["http://127.0.0.1:81"]);
  });
});

describe("the origins that a node with a join token contacts", () => {
  it("are the APIs of its join addresses, whatever their mesh port", () => {
    const join = [
      "192.168.1.20",
      "192.168.1.20:4101",
      "/ip4/192.168.1.20/tcp/4101/p2p/12D3Koo",
      "pi-a.local:99",
    ];
    expect(joinOriginsOf(join, 8080)).toEqual(["https://192.168.1.20:8080", "https://pi-a.local:8080"]);
    expect(joinOriginsOf(["fd00::1", "[fd00::2]:4101", "/dns4/pi-b/tcp/4101"], 443)).toEqual([
      "https://[fd00::1]:443",
      "https://[fd00::2]:443",
      "https://pi-b:443",
    ]);
  });

  it("are empty if the peer has no fixed API port", () => {
    expect(joinOriginsOf(["192.168.1.20"], 0)).toEqual([]);
  });
});
