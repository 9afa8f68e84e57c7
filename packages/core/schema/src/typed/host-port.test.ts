import { describe, expect, it } from "vitest";
import { formatHostPort, readHostPort } from "./host-port.ts";

describe("readHostPort", () => {
  it.each([
    ["nas", { host: "nas" }],
    [" nas.local:514\n", { host: "nas.local", port: 514 }],
    ["192.168.1.5:65535", { host: "192.168.1.5", port: 65_535 }],
    ["[fd00::1]:514", { host: "fd00::1", port: 514 }],
    ["[::1]", { host: "::1" }],
    ["fd00::1:514", { host: "fd00::1:514" }],
    ["fe80::1%eth0", { host: "fe80::1%eth0" }],
    ["::ffff:10.0.0.1", { host: "::ffff:10.0.0.1" }],
  ])("reads %j", (text, expected) => {
    expect(readHostPort(text)).toStrictEqual(expected);
  });

  it.each([
    "",
    ":514",
    "nas:",
    "nas:0",
    "nas:65536",
    "nas:syslog",
    "a:1:2",
    "[nas]:514",
    "my nas",
    "udp://nas:514",
  ])("refuses %j", (text) => {
    expect(readHostPort(text)).toBeUndefined();
  });
});

describe("formatHostPort", () => {
  it.each(["nas", "nas:514", "[fd00::1]", "[fd00::1]:514"])("writes %s as it was read", (text) => {
    expect(formatHostPort(readHostPort(text) ?? { host: "" })).toBe(text);
  });
});
