// Plans the Compose files that the manual tells readers to save.
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { IDLE_NODE, planOf } from "../testing/plans.ts";

const DOCS = join(import.meta.dirname, "../../../../../docs");
const SAVED_FILE = /^<!-- example: saved as (\S+) -->\n+```\w+\n([^]*?)^```$/gm;
const ADAPTER = "/dev/serial/by-id/usb-YOUR-ADAPTER-if00-port0";

/** Plans on a Pi whose peer has port 8080. */
function planPage(page: string, paths: readonly string[] = [ADAPTER]) {
  const blocks = readFileSync(join(DOCS, page), "utf8").matchAll(SAVED_FILE);
  const { "compose.yaml": compose = "", ...files } = Object.fromEntries(
    Array.from(blocks, ([, path = "", text = ""]) => [path, text] as const),
  );
  const peer = { address: "", port: 8080, protocol: "tcp", app: null, holder: "pi-controller" } as const;
  return planOf(compose, {
    files,
    node: { ports: [peer], paths: [...IDLE_NODE.paths, "/run/udev", ...paths] },
  });
}

describe("the manual's Compose files", () => {
  it.each([
    ["guides/compose.md", "web", 8080],
    ["recipes/pi-hole.md", "pihole", 80],
    ["recipes/uptime-kuma.md", "kuma", 3001],
    ["recipes/zigbee2mqtt.md", "zigbee2mqtt", 8080],
  ])("%s is accepted without remarks or root, and its name leads to %s:%i", (page, service, port) => {
    const plan = planPage(page);
    expect(plan).toMatchObject({ refusals: [], remarks: [], web: { service, port, scheme: "http" } });
    expect(plan.services.flatMap(({ rootGrants }) => rootGrants)).toEqual([]);
  });

  it("Zigbee2MQTT is refused on a Pi without the adapter", () => {
    expect(planPage("recipes/zigbee2mqtt.md", []).refusals).toMatchObject([{ cause: "device" }]);
  });
});
