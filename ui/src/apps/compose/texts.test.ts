import { expect, it } from "vitest";
import { backupText, portTexts, serviceStateText, volumeText } from "./texts.ts";

it("shows a port once for IPv4 and IPv6", () => {
  const port = { published: 8080, target: 80, protocol: "tcp" } as const;
  expect(portTexts(["0.0.0.0", "::"].map((address) => ({ ...port, address })))).toEqual(["8080 → 80"]);
});

it("shows a port's address and protocol if they are unusual", () => {
  expect(portTexts([{ address: "::1", published: 53, target: 53, protocol: "udp" }])).toEqual([
    "[::1]:53 → 53/udp",
  ]);
});

it("marks a read-only volume", () => {
  expect(volumeText({ kind: "host", source: "/mnt", target: "/media", isReadOnly: true })).toBe(
    "/mnt → /media (read-only)",
  );
});

it("shows the exit code of a stopped service instead of its last health", () => {
  expect(serviceStateText({ state: "exited", health: "healthy", exitCode: 137 })).toBe(
    "exited with code 137",
  );
});

it.each([
  [1, "hour"],
  [24, "day"],
  [36, "36 hours"],
  [168, "7 days"],
])("describes backups %i hours apart as every %s", (everyHours, interval) => {
  expect(backupText({ everyHours, keep: 3, keeper: "b", target: null }, () => "pi-b")).toBe(
    `Every ${interval} to pi-b, keeping the last 3`,
  );
});
