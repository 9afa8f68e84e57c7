import { describe, expect, it } from "vitest";
import type { Page } from "../features/define-feature.ts";
import { isPage, mayOpen } from "./route.ts";

describe("isPage", () => {
  it("leaves files and the API to the browser", () => {
    expect(["/", "/security/users", "nodes/12D3KooW"].every(isPage)).toBe(true);
    expect(["/root.crt", "/icon.svg", "/api/v2/oidc/login"].some(isPage)).toBe(false);
  });
});

describe("mayOpen", () => {
  const page: Page = {
    title: "Example",
    manual: "guides/web-ui",
    area: "home",
    order: 0,
    routes: [{ path: "example", render: () => null }],
  };

  it("checks the right that a page needs, if any", () => {
    const guarded: Page = { ...page, needs: { verb: "list", resource: "nodes" } };
    expect(mayOpen([], page)).toBe(true);
    expect(mayOpen([], guarded)).toBe(false);
    expect(mayOpen([{ verbs: ["list"], resources: ["nodes"] }], guarded)).toBe(true);
  });
});
