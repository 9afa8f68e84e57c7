import { chmodSync, mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { describe, expect, it, onTestFinished } from "vitest";
import { MAX_APP_FILE_BYTES } from "../contract/index.ts";
import { diskSource } from "./disk-source.ts";
import { appFile, collectFiles, defaultComposeFiles, secretFilesOf } from "./index.ts";

function folderWith(files: Record<string, string>): string {
  const folder = mkdtempSync(join(tmpdir(), "app-files-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  for (const [path, text] of Object.entries(files)) {
    mkdirSync(dirname(join(folder, path)), { recursive: true });
    writeFileSync(join(folder, path), text, { mode: path.endsWith(".sh") ? 0o755 : 0o644 });
  }
  return folder;
}

const collect = (folder: string) => collectFiles(diskSource(folder), ["compose.yaml"]);
const pathsIn = async (files: Record<string, string>): Promise<string[]> =>
  (await collect(folderWith(files))).files.map(({ path }) => path).filter((path) => path !== "compose.yaml");
const mounting = (...volumes: string[]) => ({
  "compose.yaml": JSON.stringify({ services: { a: { volumes } } }),
});
const LARGE = "x".repeat(MAX_APP_FILE_BYTES + 1);

describe("collectFiles", () => {
  it("skips and reports a symbolic link that does not lead into a mounted folder", async () => {
    const folder = folderWith({
      ...mounting("./enabled:/e", "./available:/a"),
      "enabled/a": "",
      "available/b": "",
      key: "secret",
    });
    symlinkSync("../available/b", join(folder, "enabled/b"));
    symlinkSync("../key", join(folder, "enabled/c"));
    symlinkSync("missing", join(folder, "enabled/d"));
    const { files, remarks } = await collect(folder);
    expect(files.map(({ path }) => path)).toEqual(["available/b", "compose.yaml", "enabled/a", "enabled/b"]);
    expect(remarks).toEqual([expect.stringMatching(/^Links .*: \.\/enabled\/c, \.\/enabled\/d$/)]);
  });

  it("sends a mounted folder that is itself a link to another place", async () => {
    const [folder, other] = [folderWith(mounting("./conf:/c")), folderWith({ a: "" })];
    symlinkSync("a", join(other, "b"));
    symlinkSync(other, join(folder, "conf"));
    expect((await collect(folder)).files.map(({ path }) => path)).toEqual([
      "compose.yaml",
      "conf/a",
      "conf/b",
    ]);
  });

  it("names a mounted folder whose permissions it cannot send", async () => {
    const folder = folderWith({ ...mounting("./conf:/c"), "conf/keys/a": "" });
    chmodSync(folder, 0o755);
    chmodSync(join(folder, "conf/keys"), 0o700);
    expect((await collect(folder)).remarks).toEqual([expect.stringMatching(/0755 for: \.\/conf\/keys$/)]);
  });

  it("takes .env and the files that are mentioned, and no others", async () => {
    const compose = `
x-common: &common { env_file: [a.env, { path: b.env }, missing.env] }
services:
  web:
    <<: *common
    ports: !reset []
    volumes: [./conf/:/conf, "data:/data", { type: bind, source: c, target: /c }]
    secrets: [key]
    configs: [{ source: site }]
secrets: { key: { file: ./d } }
configs: { site: { file: e } }`;
    const wanted = [".env", "a.env", "b.env", "c", "conf/deep/x", "d", "e"];
    const all = [...wanted, "README.md", "data/db", "conf/.git/HEAD"].map((path) => [path, ""] as const);
    expect(await pathsIn({ ...Object.fromEntries(all), "compose.yaml": compose })).toEqual(wanted);
  });

  it("resolves the paths of included and extended files from their own folders", async () => {
    const files = {
      "base/b.yaml": "services: { b: { env_file: vars } }",
      "base/vars": "",
      "db/.env": "FILE=init.sql",
      "db/c.yaml": "include: [../compose.yaml]\nservices: { db: { volumes: [./$FILE:/init] } }",
      "db/init.sql": "",
    };
    const compose = "include: [db/c.yaml]\nservices: { a: { extends: { file: base/b.yaml, service: b } } }";
    expect(await pathsIn({ ...files, "compose.yaml": compose })).toEqual(Object.keys(files));
  });

  it("uses the value from .env instead of a path's default", async () => {
    const files = { ...mounting(`\${CONF:-./default}:/c`), ".env": "CONF=./mine", default: "", mine: "" };
    expect(await pathsIn(files)).toEqual([".env", "mine"]);
  });

  it("reads nothing outside the folder", async () => {
    const root = folderWith({ outside: "" });
    const folder = join(root, "app");
    mkdirSync(folder);
    writeFileSync(
      join(folder, "compose.yaml"),
      mounting("../outside:/a", `${root}/outside:/b`)["compose.yaml"],
    );
    expect((await collect(folder)).files).toHaveLength(1);
  });

  it("keeps a script executable", async () => {
    const { files } = await collect(folderWith({ ...mounting("./run.sh:/run.sh"), "run.sh": "é" }));
    expect(files[1]).toEqual(appFile("run.sh", "é", true));
  });

  it("sends nothing of a folder that does not fit, and says so", async () => {
    const { files, remarks } = await collect(
      folderWith({ ...mounting("./db:/db"), "db/a": "", "db/b": LARGE }),
    );
    expect(files).toHaveLength(1);
    expect(remarks).toEqual([
      expect.stringMatching(
        /db are not sent .* starts without them: db.b is larger than 64 KiB.* apps adopt/,
      ),
    ]);
  });

  it("names an empty folder inside a mounted one", async () => {
    const folder = folderWith({ ...mounting("./a:/a"), "a/x": "" });
    mkdirSync(join(folder, "a/logs"));
    expect((await collect(folder)).remarks).toEqual([expect.stringMatching(/^Empty folders .*\.\/a\/logs$/)]);
  });

  it("does not take an empty path for the whole folder", async () => {
    const compose =
      "services: { a: { secrets: [s], volumes: [{ type: bind, target: /a }] } }\nsecrets: { s: { file: '' } }";
    expect(await pathsIn({ "compose.yaml": compose, private: "" })).toEqual([]);
  });

  it("takes a seccomp profile", async () => {
    const compose = "services: { a: { security_opt: [seccomp=./p.json] } }";
    expect(await pathsIn({ "compose.yaml": compose, "p.json": "" })).toEqual(["p.json"]);
  });

  it("gives up on a folder that links to itself", async () => {
    const folder = folderWith({ ...mounting("./a:/a"), "a/x": "" });
    for (const name of ["one", "two"]) symlinkSync(".", join(folder, "a", name));
    expect((await collect(folder)).remarks).toHaveLength(1);
  });

  it("refuses a mounted file that is too large", async () => {
    await expect(pathsIn({ ...mounting("./big:/big"), big: LARGE })).rejects.toThrow(
      "big is larger than 64 KiB",
    );
  });

  it("refuses a missing Compose file", async () => {
    await expect(pathsIn({})).rejects.toThrow("compose.yaml does not exist");
  });

  it("leaves invalid YAML for Compose to judge", async () => {
    expect(await pathsIn({ "compose.yaml": "services: [}", ".env": "" })).toEqual([".env"]);
  });
});

it("defaultComposeFiles prefers compose.yaml, and adds an override", () => {
  const names = ["docker-compose.yml", "compose.override.yaml", "compose.yaml"];
  expect(defaultComposeFiles(names)).toEqual(["compose.yaml", "compose.override.yaml"]);
});

it("secretFilesOf recognises secrets by use, name and content", () => {
  const secret = {
    vars: "",
    "db/.env": "",
    "prod.env": "",
    "secrets/db": "",
    "tls.pem": "-----BEGIN EC PRIVATE KEY-----",
  };
  const all = { ...secret, "compose.yaml": "services: { a: { env_file: vars } }", "nginx.conf": "" };
  const files = Object.entries(all).map(([path, text]) => appFile(path, text));
  expect(secretFilesOf(["compose.yaml"], files).map(({ path }) => path)).toEqual(Object.keys(secret));
});

it("secretFilesOf knows a secret's folder, and secret files that no service ends up with", () => {
  const compose =
    "services: { a: { env_file: a } }\nsecrets: { s: { file: b } }\n---\nservices: { a: { env_file: !reset [] } }";
  const files = [appFile("compose.yaml", compose), appFile("a", ""), appFile("b/c", "")];
  expect(secretFilesOf(["compose.yaml"], files).map(({ path }) => path)).toEqual(["a", "b/c"]);
});
