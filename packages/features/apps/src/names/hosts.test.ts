import { describe, expect, it } from "vitest";
import { announcingNode, hostRefusals, type NamedApp, urlsOf } from "./hosts.ts";

const web = { service: "web", port: 80, scheme: "http" } as const;
const app = (name: string, domain: string | null = null): NamedApp => ({
  name,
  state: "running",
  revision: { web, domain },
});
const names = { refusalOf: (host: string) => (host.startsWith("pi.") ? `a node has ${host}` : undefined) };

describe("an app's names", () => {
  it("link to its own domain first, and name only a port other than 443", () => {
    expect(urlsOf(app("wiki", "w.example.com"), 443)).toEqual([
      "https://w.example.com",
      "https://wiki.local",
    ]);
    expect(urlsOf(app("wiki"), 8_443)).toEqual(["https://wiki.local:8443"]);
  });

  it("cannot be a node's", () => {
    expect(hostRefusals(app("wiki", "pi.lan"), [], names)).toEqual(["a node has pi.lan"]);
  });

  it("may be a node's if the app has no web port", () => {
    expect(hostRefusals({ ...app("pi"), revision: { web: null, domain: null } }, [], names)).toEqual([]);
  });

  it("cannot be another app's, until that is deleted", () => {
    const [wiki, shop] = [app("wiki", "shop.local"), app("shop")];
    expect(hostRefusals(wiki, [wiki, shop], names)).toEqual(["App shop already has shop.local"]);
    expect(hostRefusals(wiki, [wiki, { ...shop, state: "deleted" }], names)).toEqual([]);
  });

  it("are announced by the first instance that serves", () => {
    const instances = ["a", "b", "c"].map((node) => ({ node, copy: node }));
    expect(announcingNode({ instances }, (node) => node !== "a")).toBe("b");
  });
});
