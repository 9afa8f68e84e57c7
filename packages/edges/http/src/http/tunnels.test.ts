import { expect, it } from "vitest";
import { isPortForwarded } from "./tunnels.ts";

it.each([
  ["203.0.113.9", "192.168.1.20", true],
  ["10.8.0.2", "192.168.1.20", false],
  ["203.0.113.9", "203.0.113.20", false],
  ["2001:db8::9", "2001:db8::20", false],
])(
  "a tunnel from %s to %s counts as forwarded from the internet: %s",
  (remoteAddress, localAddress, expected) => {
    expect(isPortForwarded({ remoteAddress, localAddress })).toBe(expected);
  },
);
