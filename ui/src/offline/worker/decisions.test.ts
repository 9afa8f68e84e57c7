import { describe, expect, it } from "vitest";
import { cachePrefix, compare, kindOf, obsoleteCaches } from "./decisions.ts";

const SCOPE = "https://example.org/pi/";
const navigation = (path: string) => ({ method: "GET", mode: "navigate", url: SCOPE + path }) as const;
const script = (path: string) => ({ method: "GET", mode: "cors", url: SCOPE + path }) as const;

describe("kindOf", () => {
  it.each([
    "",
    "devices",
    "overview",
    "home",
    "home?view=hall",
    "?view=hall-2",
    "?view=",
    "#oidc-error=UNAVAILABLE",
  ])("opens the page at '%s' from the cache", (path) => {
    expect(kindOf(navigation(path), SCOPE)).toBe("page");
  });

  it.each([
    "api/v2/oidc/login",
    "api/v2/backups/1/file",
    "manual/",
    "root.crt",
    "metrics",
    "emergency-stop",
    "grafana/",
    "assets/page-12345678.js",
    "?reset=",
    "?view=hall&reset=",
    "?code=1&state=2",
  ])("leaves a visit of '%s' to the network", (path) => {
    expect(kindOf(navigation(path), SCOPE)).toBeNull();
  });

  it("answers only for the UI's own files", () => {
    const paths = [
      "assets/page-12345678.js",
      "icon.svg",
      "",
      "api/v2/devices",
      "manual/assets/a.css",
      "sw.js",
    ];
    expect(paths.filter((path) => kindOf(script(path), SCOPE) !== null)).toEqual(paths.slice(0, 2));
  });

  it("ignores other methods and other paths of the proxy", () => {
    expect(kindOf({ ...navigation(""), method: "POST" }, SCOPE)).toBeNull();
    expect(kindOf({ ...navigation(""), url: "https://example.org/" }, SCOPE)).toBeNull();
  });
});

describe("compare", () => {
  const verdictOn = (body: string, status = 200) =>
    compare(new Response(body, { status }), ["assets/index-1.js"]);

  it("recognizes its page, also if a proxy has added to it", async () => {
    expect(await verdictOn('<script src="./assets/index-1.js"></script><script src="/proxy.js">')).toBe(
      "same",
    );
  });

  it("notices another build", async () => {
    expect(await verdictOn('<script src="./assets/index-2.js"></script>')).toBe("other");
  });

  it.each([302, 401, 403, 404])(
    "gives way to a response with status %i, such as a proxy's login",
    async (status) => {
      expect(await verdictOn("", status)).toBe("other");
    },
  );

  it.each([429, 502, 503, 504])("keeps the cache after status %i", async (status) => {
    expect(await verdictOn("", status)).toBe("unknown");
  });

  it("keeps the cache if there is no response", async () => {
    expect(await compare(undefined, [])).toBe("unknown");
  });
});

describe("obsoleteCaches", () => {
  const own = (id: string) => cachePrefix(SCOPE) + id;

  it("keeps the caches of this build, the previous build and other programs", () => {
    const foreign = ["grafana", `${cachePrefix(`${SCOPE}shed/`)}a`];
    expect(obsoleteCaches([...foreign, own("a"), own("b"), own("c")], SCOPE, "c")).toEqual([own("a")]);
  });

  it("keeps the newer build's cache after a rollback", () => {
    expect(obsoleteCaches([own("a"), own("b")], SCOPE, "a")).toEqual([]);
  });
});
