import { expect, it } from "vitest";
import { isOutsideName, sharedHosts } from "./proxy-hosts.ts";

const address = "192.168.1.20";
const VIRTUAL = "192.168.1.50";

it.each([
  [address, undefined, []],
  [address, VIRTUAL, [VIRTUAL]],
  ["pi-a.fritz.box", VIRTUAL, [VIRTUAL]],
  ["pi-a.local", undefined, ["pi-controller.local"]],
  ["pi-a.local", VIRTUAL, [VIRTUAL, "pi-controller.local"]],
  ["100.64.0.7", VIRTUAL, []],
  ["pi-a", VIRTUAL, []],
])("offers a client of %s, with the virtual address %s, the shared hosts %j", (host, virtual, expected) => {
  expect(sharedHosts({ host, address }, virtual)).toEqual(expected);
});

it("takes only names outside the home domains for outside names", () => {
  const hosts = [address, "fd00::20", "pi-a", "pi-a.lan", "pi.example.org"];
  expect(hosts.filter(isOutsideName)).toEqual(["pi.example.org"]);
});
