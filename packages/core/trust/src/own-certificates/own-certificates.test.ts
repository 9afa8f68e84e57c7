import { mkdirSync, renameSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { silentLogger } from "@pi-controller/runtime";
import { VirtualClock } from "@pi-controller/runtime/testing";
import { DAY_MS } from "@pi-controller/schema";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { START_MS, temporaryDirectory } from "../testing/certificates.ts";
import { type IssueOptions, outsideAuthority } from "../testing/own-certificates.ts";
import { OwnCertificates } from "./own-certificates.ts";
import { type CertificateTexts, explainReadError } from "./read-files.ts";
import { validityOf } from "./validity.ts";

const NAME = "pi.example.org";
const POLL_MS = 5_000;
const authority = await outsideAuthority();
const issue = (options: IssueOptions = {}, names = [NAME]) =>
  authority.issue(names, { notBeforeMs: START_MS - DAY_MS, ...options });
const EXPIRED = { notBeforeMs: START_MS - 100 * DAY_MS };

function write(directory: string, { cert, key }: CertificateTexts): string {
  mkdirSync(directory, { recursive: true });
  writeFileSync(join(directory, "cert.pem"), cert);
  writeFileSync(join(directory, "key.pem"), key);
  return directory;
}

/** Follows `cert.pem` and `key.pem` in each directory. */
async function follow(...directories: string[]) {
  const clock = new VirtualClock(START_MS);
  const error = vi.fn();
  const certificates = new OwnCertificates(
    { clock, logger: { ...silentLogger, error } },
    {
      certFiles: directories.map((directory) => join(directory, "cert.pem")),
      keyFiles: directories.map((directory) => join(directory, "key.pem")),
    },
  );
  await certificates.start();
  onTestFinished(() => certificates.stop());
  const setTimer = vi.spyOn(clock, "setTimer");
  /** Two polls are needed for a change to count. */
  async function poll(times = 2): Promise<void> {
    for (let done = 0; done < times; done++) {
      setTimer.mockClear();
      await clock.advance(POLL_MS);
      await vi.waitFor(() => expect(setTimer).toHaveBeenCalled(), { interval: 2, timeout: 30_000 });
    }
  }
  const served = (name = NAME) => certificates.certificateFor(name)?.cert;
  return { certificates, error, poll, served, problem: () => certificates.list()[0]?.problem?.message };
}

describe("reloading", async () => {
  it("keeps serving, without an error, while certificate and key are written one after the other", async () => {
    const [old, renewed] = [await issue(), await issue()];
    const directory = write(temporaryDirectory(), old);
    const { error, poll, served } = await follow(directory);
    // The first step is a usable certificate without its chain.
    for (const step of [{ ...renewed, cert: renewed.leaf }, { ...renewed, key: old.key }, renewed]) {
      write(directory, step);
      await poll(1);
      expect(served()).toBe(old.cert);
    }
    await poll(1);
    expect(served()).toBe(renewed.cert);
    expect(error).not.toHaveBeenCalled();
  });

  it("follows a linked directory through several swaps, as in a Kubernetes secret", async () => {
    const directory = temporaryDirectory();
    for (const file of ["cert.pem", "key.pem"]) symlinkSync(join("..data", file), join(directory, file));
    const { poll, served } = await follow(directory);
    for (const version of ["..1", "..2", "..3"]) {
      const renewed = await issue();
      write(join(directory, version), renewed);
      symlinkSync(version, join(directory, "..new"));
      renameSync(join(directory, "..new"), join(directory, "..data"));
      await poll();
      expect(served()).toBe(renewed.cert);
    }
  });

  it("starts without its files, and loads them once their directory appears", async () => {
    const directory = join(temporaryDirectory(), "tls");
    const { certificates, poll } = await follow(directory);
    const problem = { message: "The certificate file does not exist." };
    expect(certificates.list()).toMatchObject([{ state: "not-loaded", served: null, problem }]);
    write(directory, await issue());
    await poll();
    expect(certificates.list()).toMatchObject([{ state: "valid", served: { names: [NAME] }, problem: null }]);
  });

  it.each([
    ["a key that does not match", { ...(await issue()), key: (await issue()).key }, "does not belong"],
    ["an expired certificate", await issue(EXPIRED), "has expired"],
    ["a huge file", { ...(await issue()), cert: "x".repeat(300_000) }, "larger than 256 KiB"],
  ])("keeps a good certificate despite %s, and logs that once", async (_what, bad, message) => {
    const good = await issue();
    const directory = write(temporaryDirectory(), good);
    const { error, poll, problem, served } = await follow(directory);
    write(directory, bad);
    await poll(4);
    expect([served(), problem()]).toEqual([good.cert, expect.stringContaining(message)]);
    expect(error).toHaveBeenCalledOnce();
  });

  it("keeps a certificate whose files were deleted", async () => {
    const good = await issue();
    const directory = write(temporaryDirectory(), good);
    const { poll, problem, served } = await follow(directory);
    rmSync(join(directory, "key.pem"));
    await poll();
    expect([served(), problem()]).toEqual([good.cert, "The key file does not exist."]);
  });

  it("waits with a renewed certificate until it is valid", async () => {
    const [old, early] = [await issue(), await issue({ notBeforeMs: START_MS + 3 * POLL_MS })];
    const directory = write(temporaryDirectory(), old);
    const { poll, problem, served } = await follow(directory);
    write(directory, early);
    await poll();
    expect(served()).toBe(old.cert);
    await poll();
    expect([served(), problem()]).toEqual([early.cert, undefined]);
  });

  it("refuses a directory, which Docker creates for a missing file", async () => {
    const directory = temporaryDirectory();
    mkdirSync(join(directory, "cert.pem"));
    expect((await follow(directory)).problem()).toBe("The certificate file is not a regular file.");
  });
});

describe("choosing by name", () => {
  const followAll = (...all: CertificateTexts[]) =>
    follow(...all.map((each) => write(temporaryDirectory(), each)));

  it("prefers an exact name to a wildcard, which stands for one label", async () => {
    const [wildcard, exact] = [await issue({}, ["*.example.org"]), await issue()];
    const { served } = await followAll(wildcard, exact);
    const names = ["PI.example.org.", "b.example.org", "example.org", "a.b.example.org", "pi.local"];
    expect(names.map((name) => served(name))).toEqual([
      exact.cert,
      wildcard.cert,
      undefined,
      undefined,
      undefined,
    ]);
  });

  it("prefers a valid wildcard to an expired exact name", async () => {
    const wildcard = await issue({}, ["*.example.org"]);
    expect((await followAll(await issue(EXPIRED), wildcard)).served()).toBe(wildcard.cert);
  });

  it("serves an expired certificate if there is no other, so that clients name the cause", async () => {
    const expired = await issue(EXPIRED);
    expect((await followAll(expired)).served()).toBe(expired.cert);
  });
});

it.each([
  [6, 1],
  [90, 15],
  [398, 30],
])("a certificate for %i days counts as expiring in its last %i", (days, warningDays) => {
  const lifetime = { notBeforeMs: 0, notAfterMs: days * DAY_MS };
  const warningMs = (days - warningDays) * DAY_MS;
  const times = [-1, warningMs - 1, warningMs + 1, lifetime.notAfterMs + 1];
  const states = times.map((nowMs) => validityOf(lifetime, nowMs));
  expect(states).toEqual(["not-yet-valid", "valid", "expiring", "expired"]);
});

it("mentions the service's sandbox only for a path that it hides", () => {
  const denied = Object.assign(new Error("denied"), { code: "EACCES" });
  expect(explainReadError(denied, "/home/pi/key.pem", "key").fix).toContain("cannot see /home");
  expect(explainReadError(denied, "/etc/letsencrypt/key.pem", "key").fix).toMatch(
    /group pi-controller.*above it\.$/,
  );
});
