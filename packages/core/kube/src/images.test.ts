import { describe, expect, it } from "vitest";
import { imageArchitectureOf, parseImageReference } from "./images.ts";

const DIGEST = `sha256:${"ab".repeat(32)}`;

describe("image references", () => {
  it.each([
    ["nginx", "docker.io/library/nginx:latest"],
    ["nginx:1.27", "docker.io/library/nginx:1.27"],
    ["acme/echo", "docker.io/acme/echo:latest"],
    ["docker.io/nginx", "docker.io/library/nginx:latest"],
    ["index.docker.io/acme/echo:V1", "docker.io/acme/echo:V1"],
    ["localhost/echo", "localhost/echo:latest"],
    ["localhost:5000", "docker.io/library/localhost:5000"],
    ["pi:5000/a/b__c--d", "pi:5000/a/b__c--d:latest"],
    ["[fd00::1]:5000/echo:1", "[fd00::1]:5000/echo:1"],
    ["Registry/echo", "Registry/echo:latest"],
    [`echo:1@${DIGEST}`, `docker.io/library/echo@${DIGEST}`],
  ])("normalizes %s", (text, name) => {
    expect(parseImageReference(text)?.name).toBe(name);
    expect(parseImageReference(name)?.name).toBe(name);
  });

  it.each([
    ...["", "Echo", "echo:", "echo:-1", "-echo", "a//b", "a/", "a b", "echo\n", "https://a.io/b", "../a"],
    ...["echo@sha256:12", DIGEST, "ab".repeat(32), "a".repeat(256)],
  ])("rejects %j", (text) => {
    expect(parseImageReference(text)).toBeUndefined();
  });

  it("translates a board's architecture", () => {
    expect(["x64", "arm64", "arm"].map(imageArchitectureOf)).toEqual(["amd64", "arm64", undefined]);
  });
});
