import { describe, expect, it } from "vitest";
import { isSameName, parseImageName, pinnedName } from "./image-name.ts";

describe("parseImageName", () => {
  it.each([
    ["nginx", "docker.io", "library/nginx", "latest"],
    ["index.docker.io/nginx:1", "docker.io", "library/nginx", "1"],
    ["grafana/grafana:11.0", "docker.io", "grafana/grafana", "11.0"],
    ["localhost/wiki", "localhost", "wiki", "latest"],
    ["nas:5000/home/wiki", "nas:5000", "home/wiki", "latest"],
    ["ghcr.io/a/b:2@sha256:1", "ghcr.io", "a/b", "2"],
  ])("reads %s as Docker does", (reference, registry, repository, tag) => {
    expect(parseImageName(reference)).toMatchObject({ registry, repository, tag });
  });
});

describe("pinnedName", () => {
  const names = ["ghcr.io/a/nginx@sha256:0", "nginx@sha256:1", "nginx@sha256:2"];

  it("ignores the other repositories that have the same image", () => {
    expect(pinnedName("library/nginx:1", names)).toBe("nginx@sha256:1");
    expect(pinnedName("httpd", names)).toBeNull();
  });

  it("prefers the digest that was pulled or asked for", () => {
    expect(pinnedName("nginx", names, "sha256:2")).toBe("nginx@sha256:2");
    expect(pinnedName("nginx:1@sha256:2", names)).toBe("nginx@sha256:2");
  });
});

it.each([
  ["docker.io/valkey/valkey:8@sha256:1", "valkey/valkey@sha256:1", true],
  ["nginx", "nginx:latest", true],
  ["nginx:1", "nginx:2", false],
])("tells whether %s is the name that Docker lists as %s", (reference, listed, expected) => {
  expect(isSameName(reference, listed)).toBe(expected);
});
