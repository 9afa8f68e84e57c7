import { appFile } from "@pi-controller/apps/files";
import { describe, expect, it } from "vitest";
import {
  type DraftFiles,
  isText,
  keptFilesOf,
  limitProblem,
  missingFilesOf,
  noFiles,
  pathForName,
  withFile,
  withoutFile,
  withText,
} from "./draft-files.ts";

const pasted = (service: string): DraftFiles =>
  withText(noFiles, "compose.yaml", `services: { web: { image: nginx, ${service} } }`);

describe("missing files", () => {
  it("include mounted files and env_file, but neither folders nor host paths", () => {
    const draft = pasted(
      'env_file: stack.env, volumes: ["./conf/app.conf:/a", "./Caddyfile:/b", "./data:/c", "./conf.d:/d", "/etc/x.conf:/e"]',
    );
    expect(missingFilesOf(draft)).toEqual(["stack.env", "conf/app.conf", "Caddyfile"]);
  });

  it("include .env only if a service names it", () => {
    expect(missingFilesOf(pasted("restart: always"))).toEqual([]);
    expect(missingFilesOf(pasted("env_file: .env"))).toEqual([".env"]);
  });

  it("exclude a secret file that the node has", () => {
    expect(missingFilesOf({ ...pasted("env_file: db.env"), secretFiles: ["db.env"] })).toEqual([]);
  });

  it.each(["", "services: [", "\t- *a", "42"])("are empty for the unfinished text %j", (text) => {
    expect(missingFilesOf(withText(noFiles, "compose.yaml", text))).toEqual([]);
  });
});

describe("a chosen file", () => {
  it("goes into the folder where the Compose file expects it", () => {
    expect(pathForName(pasted('volumes: ["./conf/app.conf:/a"]'), "app.conf")).toBe("conf/app.conf");
  });

  it("keeps its name if it could be one of two files", () => {
    expect(pathForName(pasted('volumes: ["./a/x.conf:/a", "./b/x.conf:/b"]'), "x.conf")).toBe("x.conf");
  });

  it("becomes the Compose file only while there is none", () => {
    expect(pathForName(noFiles, "docker-compose.yml")).toBe("compose.yaml");
    expect(pathForName(pasted(""), "docker-compose.yml")).toBe("docker-compose.yml");
  });

  it("is merged while it is there if it is an override file", () => {
    const draft = withFile(pasted(""), appFile("compose.override.yaml", "services: {}"));
    expect(draft.composeFiles).toEqual(["compose.yaml", "compose.override.yaml"]);
    expect(withoutFile(draft, "compose.override.yaml").composeFiles).toEqual(["compose.yaml"]);
  });

  it("cannot be edited as text if it is binary", () => {
    expect(isText(appFile("logo.png", Uint8Array.of(0x89, 0x50)))).toBe(false);
    expect(isText(appFile("name.txt", "Zoë"))).toBe(true);
  });
});

describe("a secret file", () => {
  const current: DraftFiles = { ...pasted(""), secretFiles: [".env"] };

  it("is kept again once its replacement is erased", () => {
    const replaced = withText(current, ".env", "A=1");
    expect(keptFilesOf(replaced)).toEqual([]);
    expect(keptFilesOf(withText(replaced, ".env", ""))).toEqual([".env"]);
  });

  it("can be removed", () => {
    expect(keptFilesOf(withoutFile(current, ".env"))).toEqual([]);
  });
});

it("names the file that is too large", () => {
  expect(limitProblem(withText(noFiles, "a.conf", "x".repeat(65_536)))).toBeUndefined();
  expect(limitProblem(withText(noFiles, "a.conf", "x".repeat(65_537)))).toMatch(/^a\.conf is larger/);
});
