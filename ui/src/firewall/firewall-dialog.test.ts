import { expect, it } from "vitest";
import { settingsOfAll } from "./firewall-dialog.tsx";

it("starts a change of all nodes with the ports that are open on any of them", () => {
  const off = { settings: null };
  const web = { settings: { ports: ["443/tcp"], nodePorts: false } };
  const more = { settings: { ports: ["443/tcp", "53/udp"], nodePorts: true } };
  expect(settingsOfAll([off])).toBeNull();
  expect(settingsOfAll([web])).toEqual(web.settings);
  expect(settingsOfAll([off, web, more])).toEqual({ ports: ["443/tcp", "53/udp"], nodePorts: true });
});
