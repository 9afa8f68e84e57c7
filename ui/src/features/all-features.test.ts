import { familyRules } from "@pi-controller/devices/contract";
import type { Rule } from "@pi-controller/schema";
import { beforeAll, describe, expect, it, vi } from "vitest";
import { composeAppPath, editAppPath, NEW_APP_PATH } from "../apps/compose/paths.ts";
import { clusterPath } from "../clusters/paths.ts";
import { nodePath } from "../nodes/paths.ts";
import { pinsPath } from "../pins/paths.ts";
import { matchRoute, startPathOf } from "../route/route.ts";
import { securityPath } from "../security/paths.ts";
import type { Page } from "./define-feature.ts";

let pages: readonly Page[];

beforeAll(async () => {
  // location.ts reads the address bar when it is imported.
  vi.stubGlobal("window", { location: { href: "http://localhost/" } });
  vi.stubGlobal("document", { baseURI: "http://localhost/" });
  await import("../route/location.ts").finally(() => vi.unstubAllGlobals());
  const { allFeatures } = await import("./all-features.ts");
  pages = allFeatures.flatMap(({ page }) => page ?? []);
});

describe("the routes of all features", () => {
  it.each([
    ["/overview", "Overview", "overview", ""],
    ["/home", "Home", "home", ""],
    ["/views", "Home", "views", ""],
    ["/operations/abc", "Operations", "operations/:id", "abc"],
    ["/updates", "Updates", "updates", ""],
    ["/nodes/", "Nodes", "nodes", ""],
    ["/events", "Events", "events", ""],
    ["/logs/forwarding", "Logs", "logs/forwarding", ""],
    ["/mesh", "Mesh settings", "mesh", ""],
    ["/backups", "Backups", "backups", ""],
    [nodePath("12D3KooW"), "Nodes", "nodes/:id", "12D3KooW"],
    ["/security", "Security", "security", ""],
    [securityPath("join-tokens"), "Security", "security/join-tokens", ""],
    [pinsPath("pins"), "Pins", "pins", ""],
    [pinsPath("reservations"), "Pins", "pins/reservations", ""],
    ["/pins/limits/", "Pins", "pins/limits", ""],
    ["/clusters", "Clusters", "clusters", ""],
    ["/new-cluster", "Clusters", "new-cluster", ""],
    [clusterPath("my home"), "Clusters", "clusters/:id", "my home"],
    ["/apps", "Apps", "apps", ""],
    ["/apps/hello", "Apps", "apps/:id", "hello"],
    [composeAppPath("hello"), "Apps", "apps/compose/:id", "hello"],
    [editAppPath("hello"), "Apps", "apps/compose/:id/edit", "hello"],
    [NEW_APP_PATH, "Apps", "new-app", ""],
    ["/deployments", "Apps", "deployments", ""],
    ["/images", "Apps", "images", ""],
    ["/jobs", "Jobs", "jobs", ""],
    ["/jobs/nightly", "Jobs", "jobs/:id", "nightly"],
    ["/new-job", "Jobs", "new-job", ""],
    ["/locks", "Locks", "locks", ""],
    ["/api-access", "API", "api-access", ""],
    ["/flags", "Flags", "flags", ""],
  ])("%s opens %s", (path, title, route, id) => {
    expect(matchRoute(pages, path)).toMatchObject({ page: { title }, route: { path: route }, id });
  });

  it.each(["/security/nonsense", "/security/users/ann", "/pins/pins", "/nodes/a/b", "/nodes/%", "/cluster"])(
    "%s is not found",
    (path) => {
      expect(matchRoute(pages, path)).toBeNull();
    },
  );

  it("has no duplicate paths", () => {
    const paths = pages.flatMap(({ routes }) => routes.map(({ path }) => path));
    expect(paths).toEqual([...new Set(paths)]);
  });
});

describe("the start page", () => {
  const mayList = (...resources: string[]) => [{ verbs: ["list", "watch"], resources }] as Rule[];

  it.each([
    ["is the overview for somebody who may see nodes", mayList("nodes", "devices"), "/overview"],
    ["is Home for a family member", familyRules(), "/home"],
    ["is their own page for somebody who may see neither nodes nor devices", mayList("rules"), "/rules"],
    ["is Security for somebody without rights", [], "/security"],
  ])("%s", (_claim, rules, expected) => {
    expect(startPathOf(pages, rules, ["/overview", "/home"])).toBe(expected);
  });
});
