import { encode } from "dns-packet";
import { afterEach, describe, expect, it } from "vitest";
import {
  freePort,
  LOOPBACK,
  multicast,
  start,
  startMachine,
  stopAllStarted,
} from "../testing/mdns-fixture.ts";
import { browsePages } from "./browse-pages.ts";
import { records } from "./mdns-records.ts";
import { PAGE_SERVICE, type Page, pageAnnouncer, pageTexts } from "./pages.ts";

afterEach(stopAllStarted);

const kitchen: Page = { nodeName: "kitchen", meshName: "Home", urls: ["http://127.0.0.1:8080"] };

async function browse(port: number, meanwhile = async () => {}) {
  const machine = await startMachine(port);
  const found = browsePages({ ...machine, interfaces: () => ({ lo: [LOOPBACK] }) }, { forMs: 700, port });
  await meanwhile();
  return found;
}

describe("browsePages", () => {
  it("finds claimed and unclaimed peers, with only their reachable URLs", async () => {
    const port = await freePort();
    const machine = await startMachine(port);
    const elsewhere = ["https://192.168.1.7:8080", ...kitchen.urls];
    await start(pageAnnouncer(machine, { self: "peer-one", page: () => ({ ...kitchen, urls: elsewhere }) }));
    const porch: Page = { nodeName: "porch", meshName: null, urls: ["http://127.0.0.1:8081"] };
    await start(pageAnnouncer(machine, { self: "peer-two", page: () => porch }));
    const { pages, problems } = await browse(port);
    expect(pages.toSorted((one, other) => (one.nodeName < other.nodeName ? -1 : 1))).toEqual([
      kitchen,
      porch,
    ]);
    expect(problems).toEqual([]);
  });

  it("ignores invalid pages and addresses in other networks", async () => {
    const port = await freePort();
    const bad: Page[] = [
      { ...kitchen, urls: ["https://169.254.169.254/latest"] },
      { ...kitchen, urls: ["file:///etc/passwd"] },
      { ...kitchen, nodeName: "no host name" },
      { ...kitchen, meshName: "x".repeat(200) },
    ];
    const packets = bad.map((page, index) =>
      encode({
        type: "response",
        ...records({ service: PAGE_SERVICE, instance: `peer-${index}`, texts: pageTexts(page) }),
      }),
    );
    const good = { service: PAGE_SERVICE, instance: "peer-x", texts: pageTexts(kitchen) };
    const last = encode({ type: "response", ...records(good) });
    const { pages } = await browse(port, () => multicast(port, [...packets, last]));
    expect(pages).toEqual([kitchen]);
  });
});
