import { describe, expect, it } from "vitest";
import { browserName, hostOfMultiaddr, shortModel } from "./names.ts";

describe("hostOfMultiaddr", () => {
  it.each([
    ["/ip4/192.168.1.42/tcp/4101", "192.168.1.42"],
    ["/ip6/fe80::1/tcp/4101", "fe80::1"],
    ["/dns4/pi-a.local/tcp/4101/p2p/12D3KooW", "pi-a.local"],
    ["/memory/1", "/memory/1"],
  ])("converts %s to %s", (multiaddr, host) => {
    expect(hostOfMultiaddr(multiaddr)).toBe(host);
  });
});

it("strips the common prefix from Raspberry Pi models, and leaves other models unchanged", () => {
  expect(shortModel("Raspberry Pi 5 Model B Rev 1.0")).toBe("Pi 5 Model B");
  expect(shortModel("Raspberry Pi Zero 2 W Rev 1.0")).toBe("Pi Zero 2 W");
  expect(shortModel("QEMU Virtual Machine")).toBe("QEMU Virtual Machine");
});

describe("browserName", () => {
  it.each([
    ["Mozilla/5.0 (X11; Linux x86_64; rv:140.0) Gecko/20100101 Firefox/140.0", "Firefox on Linux"],
    [
      "Mozilla/5.0 (Windows NT 10.0; Win64; x64) AppleWebKit/537.36 Chrome/140.0 Safari/537.36 Edg/140.0",
      "Edge on Windows",
    ],
    [
      "Mozilla/5.0 (Linux; Android 14) AppleWebKit/537.36 Chrome/140.0 Mobile Safari/537.36",
      "Chrome on Android",
    ],
    ["Mozilla/5.0 (iPhone; CPU iPhone OS 18_0 like Mac OS X) Version/18.0 Safari/604.1", "Safari on iOS"],
    ["Mozilla/5.0 (X11; Linux x86_64) HeadlessChrome/140.0 Safari/537.36", "Chrome on Linux"],
    ["curl/8.14", "curl"],
    ["", "unknown"],
  ])("identifies %j as %s", (userAgent, name) => {
    expect(browserName(userAgent)).toBe(name);
  });
});
