import { createClient } from "@pi-controller/client";
import { listDevices } from "@pi-controller/devices/contract";
import { listViews } from "@pi-controller/views/contract";
import { afterEach, describe, expect, it, vi } from "vitest";
import { rememberStartPage } from "./start-page.ts";

const BASE = "https://proxy/pi/";
const [SESSION, DEVICES] = [`${BASE}api/v2/session`, `${BASE}api/v2/devices?includeNodes=true`];

afterEach(() => void vi.unstubAllGlobals());

async function open() {
  const stored = new Map<string, string>();
  const localStorage = {
    getItem: (key: string) => stored.get(key) ?? null,
    setItem: (key: string, value: string) => stored.set(key, value),
    removeItem: (key: string) => stored.delete(key),
  };
  const sent: string[] = [];
  vi.stubGlobal("window", { localStorage });
  vi.stubGlobal("document", { baseURI: BASE });
  vi.stubGlobal("fetch", async (url: string) => {
    sent.push(url);
    return Response.json({ items: [] });
  });
  vi.resetModules();
  return { ...(await import("./prefetch.ts")), ...(await import("./device-access.ts")), sent };
}

describe("prefetch", () => {
  it("sends the same requests as the client, under a proxy's path", async () => {
    const { earlyRequests, prefetch, rememberDeviceAccess } = await open();
    rememberDeviceAccess(true);
    await prefetch("home");
    const taken: string[] = [];
    const client = createClient({
      baseUrl: BASE,
      async fetch({ href }, request) {
        if (earlyRequests.take(href, request) !== undefined) taken.push(href);
        return new Response();
      },
    });
    await Promise.allSettled([
      client.session.status(),
      client.call(listDevices, { includeNodes: true }),
      client.call(listViews, {}),
    ]);
    expect(taken).toEqual([SESSION, DEVICES, `${BASE}api/v2/views`]);
  });

  it("does not request the devices on a first visit", async () => {
    const { prefetch, sent } = await open();
    await prefetch("home");
    expect(sent).toEqual([SESSION]);
  });

  it.each([
    ["requests the devices at the base address if Home is the start page", "/home", true],
    ["requests no devices at the base address if the overview is the start page", "/overview", false],
  ])("%s", async (_title, startPage, isRequested) => {
    const { prefetch, rememberDeviceAccess, sent } = await open();
    rememberDeviceAccess(true);
    rememberStartPage(startPage);
    await prefetch("");
    expect(sent.includes(DEVICES)).toBe(isRequested);
  });

  it("does not request the devices after a logout", async () => {
    const { prefetch, rememberDeviceAccess, sent } = await open();
    rememberDeviceAccess(true);
    rememberDeviceAccess(false);
    await prefetch("devices");
    expect(sent).toEqual([SESSION]);
  });

  it("does not request the devices for a page that has no tiles", async () => {
    const { prefetch, rememberDeviceAccess, sent } = await open();
    rememberDeviceAccess(true);
    await prefetch("jobs");
    expect(sent).toEqual([SESSION]);
  });
});
