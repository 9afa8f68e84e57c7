import { describe, expect, it } from "vitest";
import type { Route } from "./route.ts";
import { createRouter } from "./router.ts";

function route(method: Route["method"], path: string, more: Partial<Route> = {}): Route {
  return { method, path, ...more } as Route;
}

describe("createRouter", () => {
  const byName = route("GET", "/locks/{name}");
  const voters = route("GET", "/locks/voters");

  it("takes the earlier of two matching routes", () => {
    expect(createRouter([byName, voters])("GET", "/locks/voters")).toMatchObject({ route: byName });
    expect(createRouter([voters, byName])("GET", "/locks/voters")).toMatchObject({ route: voters });
  });

  it("treats a segment as a parameter if the literal leads nowhere", () => {
    const renew = route("POST", "/locks/{id}/renew");
    const match = createRouter([voters, byName, renew])("POST", "/locks/voters/renew");
    expect(match).toEqual({ kind: "route", route: renew, params: { id: "voters" } });
  });

  it("lists each method of a path once", () => {
    const match = createRouter([byName, voters, route("PUT", "/locks/{name}")])("POST", "/locks/voters");
    expect(match).toEqual({ kind: "other-method", allowed: ["GET", "HEAD", "PUT"] });
  });

  it.each(["/locks", "/locks/a/", "/locks/a/b", "//locks/a"])("finds no route for %s", (path) => {
    expect(createRouter([byName])("GET", path)).toEqual({ kind: "none" });
  });

  it.each(["/run/a%2Fb", "/run/a%2Fb/", "/run/a%2Fb/c/d"])(
    "matches a prefix route with any method for %s",
    (path) => {
      const match = createRouter([route("POST", "/run/{name}", { isPrefix: true })]);
      expect(match("DELETE", path)).toMatchObject({ params: { name: "a/b" } });
    },
  );

  it("does not look at the routes of other paths", () => {
    let reads = 0;
    const other = new Proxy(route("GET", "/nodes/{name}"), {
      get(target, key: keyof Route) {
        reads++;
        return target[key];
      },
    });
    const match = createRouter([other, byName]);
    reads = 0;
    match("GET", "/locks/a");
    expect(reads).toBe(0);
  });
});
