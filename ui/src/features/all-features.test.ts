import { beforeAll, describe, expect, it, vi } from "vitest";
import { composeAppPath, editAppPath, NEW_APP_PATH } from "../apps/compose/paths.ts";
import { clusterPath } from "../clusters/paths.ts";
import { nodePath } from "../nodes/paths.ts";
import { pinsPath } from "../pins/paths.ts";
import { matchRoute } from "../route/route.ts";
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
    ["/", "Overview", "", ""],
    ["/updates", "Updates", "updates", ""],
    ["/nodes/", "Nodes", "nodes", ""],
    ["/events", "Events", "events", ""],
    ["/logs/forwarding", "Logs", "logs/forwarding", ""],
    ["/mesh", "Mesh", "mesh", ""],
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
    ["/locks", "Jobs", "locks", ""],
    ["/flags", "Jobs", "flags", ""],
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
