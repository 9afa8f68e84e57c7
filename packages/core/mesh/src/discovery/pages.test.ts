import { VirtualClock } from "@pi-controller/runtime/testing";
import { describe, expect, it } from "vitest";
import { ethernetAt, TopicNetwork } from "../testing/topic-network.ts";
import { type Page, pageAnnouncer, pageOf, pageTexts } from "./pages.ts";

const kitchen: Page = { nodeName: "kitchen", meshName: "Home", urls: ["https://10.0.0.7:8080"] };

describe("pageOf", () => {
  const read = (page: Page) => pageOf(pageTexts(page), ethernetAt("10.0.0.1"));

  it("keeps only the URLs on the network where the page was heard", () => {
    expect(read({ ...kitchen, urls: ["https://192.168.1.7:8080", ...kitchen.urls] })).toEqual(kitchen);
  });

  it("reads the page of an unclaimed peer", () => {
    expect(read({ ...kitchen, meshName: null })).toEqual({ ...kitchen, meshName: null });
  });

  it.each<[string, Partial<Page>]>([
    ["a URL of a file", { urls: ["file:///etc/passwd"] }],
    ["an invalid node name", { nodeName: "no host name" }],
    ["a mesh name that is too long", { meshName: "x".repeat(200) }],
  ])("ignores a page with %s", (_what, change) => {
    expect(read({ ...kitchen, ...change })).toBeUndefined();
  });
});

it("reports only the machine that announces the same peer id with another run", async () => {
  const clock = new VirtualClock();
  const network = new TopicNetwork(clock);
  const found = new Set<string>();
  const start = (address: string, self: string, run: string, onFound: (urls: readonly string[]) => void) => {
    const page = () => ({ ...kitchen, urls: [`https://${address}:8080`] });
    const announcer = pageAnnouncer(
      { mdns: network.machine(address), network: { observe: () => () => {} } },
      { self, page, duplicates: { run, onFound } },
    );
    return announcer.start(new AbortController().signal);
  };
  await start("10.0.0.1", "peer-one", "first", (urls) => found.add(urls.join()));
  await start("10.0.0.2", "peer-two", "second", () => {});
  await start("10.0.0.3", "peer-one", "third", () => {});
  await clock.advance(1_000);
  expect([...found]).toEqual(["https://10.0.0.3:8080"]);
});
