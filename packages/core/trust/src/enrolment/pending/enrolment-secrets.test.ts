import { mkdir, readdir, readFile, stat, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { inspect } from "node:util";
import { silentLogger } from "@pi-controller/runtime";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { formatJoinToken, newSeed, newSetupCode, newTokenId, parseSetupCode } from "../../crypto/index.ts";
import { wipePaths } from "../../files/secret-files.ts";
import { temporaryDirectory } from "../../testing/mesh.ts";
import { loadEnrolmentSecrets, wipeEnrolmentSecrets } from "./enrolment-secrets.ts";

let dataDirectory: string;
let boot: string;

beforeEach(() => {
  dataDirectory = temporaryDirectory();
  boot = temporaryDirectory();
});

afterEach(() => wipePaths([dataDirectory, boot]));

const token = () => ({ id: newTokenId(), seed: newSeed(), meshId: "0123456789abcdef0123456789abcdef" });

describe("an unclaimed node's enrolment secrets", () => {
  it("include a set-up code that is generated once and readable only by its owner", async () => {
    const { setupCode, joinToken } = await loadEnrolmentSecrets({ dataDirectory }, silentLogger);
    expect(setupCode).toMatch(/^([0-9A-HJKMNP-TV-Z]{5}-){3}[0-9A-HJKMNP-TV-Z]{5}$/);
    expect(joinToken).toBeUndefined();
    expect((await stat(join(dataDirectory, "setup-code"))).mode & 0o777).toBe(0o600);
    expect((await loadEnrolmentSecrets({ dataDirectory }, silentLogger)).setupCode).toBe(setupCode);
  });

  it("use the set-up code from the boot partition, in any accepted spelling", async () => {
    const setupCodeFile = join(boot, "setup-code");
    const code = newSetupCode();
    await writeFile(setupCodeFile, ` ${code.toLowerCase().replaceAll("-", " ")}\r\n`);
    expect((await loadEnrolmentSecrets({ dataDirectory, setupCodeFile }, silentLogger)).setupCode).toBe(code);
    // No secret is generated if one is provided.
    expect(await readdir(dataDirectory)).toEqual([]);
  });

  it("include a join token from an option or a file", async () => {
    const [one, other] = [token(), token()];
    const joinTokenFile = join(boot, "join-token");
    await writeFile(joinTokenFile, `${formatJoinToken(one)}\n`);
    expect((await loadEnrolmentSecrets({ dataDirectory, joinTokenFile }, silentLogger)).joinToken).toEqual(
      one,
    );
    const options = { dataDirectory, joinTokenFile, joinToken: formatJoinToken(other) };
    expect((await loadEnrolmentSecrets(options, silentLogger)).joinToken).toEqual(other);
  });

  it("are read from files with Windows encodings and .txt extensions", async () => {
    const [code, one] = [newSetupCode(), token()];
    const options = {
      dataDirectory,
      setupCodeFile: join(boot, "setup-code"),
      joinTokenFile: join(boot, "join-token"),
    };
    await writeFile(join(boot, "setup-code.txt"), `\uFEFF# kitchen\r\n"${code}"\r\n`, "utf16le");
    await writeFile(join(boot, "join-token.txt.txt"), `\uFEFF${formatJoinToken(one)}\r\n`);
    expect(await loadEnrolmentSecrets(options, silentLogger)).toEqual({ setupCode: code, joinToken: one });
    await wipeEnrolmentSecrets(options, silentLogger);
    expect(await readdir(boot)).toEqual([]);
  });

  it("ignore an invalid file, and log its name but not its content", async () => {
    const options = {
      dataDirectory,
      setupCodeFile: join(boot, "setup-code"),
      joinTokenFile: join(boot, "join-token"),
    };
    await writeFile(options.setupCodeFile, "1234-SECRET");
    await writeFile(join(dataDirectory, "setup-code"), "");
    await mkdir(options.joinTokenFile);
    const told: string[] = [];
    const logger = { ...silentLogger, warn: (...said: unknown[]) => void told.push(inspect(said)) };
    const { setupCode, joinToken } = await loadEnrolmentSecrets(options, logger);
    expect([parseSetupCode(setupCode), joinToken]).toEqual([setupCode, undefined]);
    expect((await loadEnrolmentSecrets(options, silentLogger)).setupCode).toBe(setupCode);
    expect(told).toHaveLength(3);
    expect(told[0]).toContain(options.setupCodeFile);
    expect(told.join()).not.toContain("1234-SECRET");
  });

  it("reject an invalid join token option without revealing it", async () => {
    const joinToken = "picjoin_secret";
    const other = await loadEnrolmentSecrets({ dataDirectory, joinToken }, silentLogger).catch(
      (thrown: unknown) => thrown,
    );
    expect(other).toMatchObject({ code: "FAILED_PRECONDITION" });
    expect(String(other)).not.toContain(joinToken);
  });

  it("are wiped from every location", async () => {
    const joinTokenFile = join(boot, "join-token");
    await writeFile(joinTokenFile, formatJoinToken(token()));
    const options = { dataDirectory, joinTokenFile };
    const { setupCode } = await loadEnrolmentSecrets(options, silentLogger);
    await wipeEnrolmentSecrets(options, silentLogger);
    expect([...(await readdir(dataDirectory)), ...(await readdir(boot))]).toEqual([]);
    expect((await loadEnrolmentSecrets(options, silentLogger)).setupCode).not.toBe(setupCode);
  });
});

describe("wipePaths", () => {
  it("overwrites a file before removing it, so that a hard link reveals nothing", async () => {
    const { link } = await import("node:fs/promises");
    await writeFile(join(boot, "key"), "secret ".repeat(100));
    await link(join(boot, "key"), join(dataDirectory, "other-name"));
    await wipePaths([join(boot, "key"), join(boot, "not-there")]);
    expect(await readdir(boot)).toEqual([]);
    expect(await readFile(join(dataDirectory, "other-name"), "latin1")).not.toContain("secret");
  });
});
