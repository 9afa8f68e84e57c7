// Features: backups
import { execFileSync, spawn } from "node:child_process";
import { hash, randomBytes } from "node:crypto";
import { chmodSync, mkdirSync, readdirSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { fetchHostKey } from "@pi-controller/hosts/ssh";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import type { TargetSettings } from "../../packages/features/backups/src/targets/copy-target.ts";
import { sshSettingsToStore, sshTarget } from "../../packages/features/backups/src/targets/ssh-target.ts";
import { testTarget } from "../../packages/features/backups/src/targets/verify.ts";
import { capabilities, skipWithout } from "../capabilities.ts";
import { Cleanup } from "../support/peer-process.ts";
import { JAIL, SSH_PASSWORD, type SshServer, startSshServer } from "../support/ssh-server.ts";

const FOLDER = "it's 100%20 #1?/$HOME! ";
const LARGE = randomBytes(2_200_001);
const ONLY_SFTP = "ForceCommand internal-sftp";
const cleanup = new Cleanup();
afterAll(() => cleanup.run());

describe.skipIf(skipWithout(capabilities.sshServer))("a backup target on an SSH server", () => {
  let server: SshServer;
  let large: { readonly path: string; readonly bytes: number };
  const settingsOf = (userName: string, folder: string): TargetSettings => ({
    kind: "ssh",
    place: `127.0.0.1:${server.port}${folder}`,
    hostKey: server.hostKey,
    userName,
  });
  async function open(userName: string, folder: string) {
    const target = await sshTarget({ ...settingsOf(userName, folder), targetPassword: SSH_PASSWORD });
    cleanup.add(() => target.close());
    return target;
  }

  beforeAll(async () => {
    large = { path: join(cleanup.temporaryDirectory(), "large"), bytes: LARGE.length };
    writeFileSync(large.path, LARGE);
    server = await startSshServer(cleanup, {
      accounts: {
        shell: { shell: "/usr/bin/tcsh", files: { ".tcshrc": "echo Welcome; cd /\n" } },
        sftp: { sshd: [ONLY_SFTP] },
        external: { sshd: ["ForceCommand /usr/lib/openssh/sftp-server"] },
        nologin: { shell: "/usr/sbin/nologin" },
        plainrename: { sshd: [`${ONLY_SFTP} -P posix-rename`] },
        jailed: { sshd: [ONLY_SFTP, `ChrootDirectory ${JAIL}`] },
        readonly: { sshd: [`${ONLY_SFTP} -R`] },
        neither: { sshd: ["ForceCommand echo Go away"] },
        expired: { expired: "password", sshd: [ONLY_SFTP] },
      },
    });
  });

  it.each(["shell", "sftp"])(
    "lists subfolders, and reads part of a file, for the account %s",
    async (userName) => {
      const target = await open(userName, `/~/nested ${FOLDER}`);
      expect(await target.list("data")).toEqual([]);
      await target.write("data/3f/pack", LARGE);
      expect(await target.list("data")).toEqual([{ path: "3f/pack", bytes: LARGE.length }]);
      const part = await target.read("data/3f/pack", { offset: 7, bytes: 1_100_000 });
      expect(LARGE.subarray(7, 1_100_007).equals(part)).toBe(true);
    },
  );

  it.each(["shell", "sftp", "external", "nologin", "plainrename", "jailed"])(
    "keeps, replaces and removes files for the account %s",
    async (userName) => {
      const target = await open(userName, `${userName === "jailed" ? "/home/jailed" : "/~"}/${FOLDER}`);
      const folder = join(server.home(userName), FOLDER);
      expect(await target.sizeOf("a.age")).toBeUndefined();
      await target.write("a.age", Buffer.from("older"));
      expect(Buffer.from(await target.read("a.age")).toString()).toBe("older");
      await target.writeFile("a.age", large);
      expect(LARGE.equals(readFileSync(join(folder, "a.age")))).toBe(true);
      expect(statSync(join(folder, "a.age")).mode & 0o777).toBe(0o600);
      expect(await target.sizeOf("a.age")).toBe(LARGE.length);
      expect(await target.hashOf("a.age", LARGE.length)).toBe(hash("sha256", LARGE));
      await expect(target.writeFile("a.age", { ...large, bytes: large.bytes + 1 })).rejects.toThrow(
        "incomplete",
      );
      expect(readdirSync(folder)).toEqual(["a.age"]);
      await target.remove("a.age");
      await target.remove("a.age");
      await expect(target.read("a.age")).rejects.toMatchObject({ code: "NOT_FOUND" });
      await expect(target.hashOf("a.age", 1)).rejects.toMatchObject({ code: "NOT_FOUND" });
    },
  );

  it.each(["shell", "sftp"])(
    "reports a full disk and a forbidden folder for the account %s",
    async (userName) => {
      const disk = join(server.home(userName), "disk");
      mkdirSync(disk);
      execFileSync("mount", ["-t", "tmpfs", "-o", "size=64k", "tmpfs", disk]);
      cleanup.add(() => execFileSync("umount", ["--lazy", disk]));
      await expect((await open(userName, disk)).writeFile("a", large)).rejects.toThrow(
        "No space left on device",
      );
      expect(readdirSync(disk)).toEqual([]);
      chmodSync(disk, 0o755);
      await expect((await open(userName, `${disk}/new`)).writeFile("a", large)).rejects.toThrow(
        "Permission denied",
      );
    },
  );

  it.each(["shell", "sftp"])("fails a transfer when it is closed, for the account %s", async (userName) => {
    const target = await open(userName, "/~/closed");
    const writing = target.writeFile("a", large);
    target.close();
    await expect(writing).rejects.toMatchObject({ code: "UNAVAILABLE" });
  });

  it("says why an account cannot store anything", async () => {
    await expect((await open("readonly", "/~")).write("a", LARGE)).rejects.toThrow("Permission denied");
    writeFileSync(join(server.home("sftp"), "file"), "");
    await expect((await open("sftp", "/~/file/a")).write("a", LARGE)).rejects.toThrow("./file is a file");
    await expect(open("neither", "/a")).rejects.toThrow(/Go away.*SFTP did not start/);
    await expect(open("expired", "/a")).rejects.toThrow("SFTP account may have expired");
  });

  it("accepts a key with a passphrase, and stores it without the passphrase", async () => {
    const file = join(server.home("sftp"), ".ssh/key");
    mkdirSync(join(file, ".."));
    execFileSync("ssh-keygen", ["-q", "-t", "ed25519", "-a", "2", "-N", "open sesame", "-f", file]);
    writeFileSync(join(file, "../authorized_keys"), readFileSync(`${file}.pub`));
    const given = {
      ...settingsOf("sftp", "/~"),
      privateKey: readFileSync(file, "utf8"),
      passphrase: "open sesame",
    };
    const stored = await sshSettingsToStore(given);
    expect(stored).not.toHaveProperty("passphrase");
    for (const settings of [given, stored]) {
      const target = await sshTarget(settings);
      expect(await target.sizeOf(".ssh/key")).toBe(statSync(file).size);
      target.close();
    }
  });
});

describe.skipIf(skipWithout(capabilities.sshServer) || skipWithout(capabilities.s3Servers))(
  "a backup target on rclone's SFTP server",
  () => {
    it("passes its test, although that server cannot seek in a file", async () => {
      const directory = cleanup.temporaryDirectory();
      const hostKeyFile = join(cleanup.temporaryDirectory(), "key");
      execFileSync("ssh-keygen", ["-q", "-t", "ed25519", "-N", "", "-f", hostKeyFile]);
      const flags = {
        addr: "127.0.0.1:0",
        config: "/dev/null",
        key: hostKeyFile,
        "authorized-keys": "",
        user: "mona",
        pass: SSH_PASSWORD,
        // It waits this long for writes that its own workers have reordered.
        "vfs-write-wait": "20s",
      };
      const args = Object.entries(flags).map(([name, value]) => `--${name}=${value}`);
      const rclone = spawn("rclone", ["serve", "sftp", directory, ...args]);
      cleanup.add(() => rclone.kill());
      const port = await new Promise<number>((resolve) => {
        createInterface(rclone.stderr).on("line", (line) => {
          const found = /listening on 127\.0\.0\.1:(\d+)/.exec(line)?.[1];
          if (found !== undefined) resolve(Number(found));
        });
      });
      const hostKey = await fetchHostKey({ address: "127.0.0.1", port });
      const place = `mona@127.0.0.1:${port}/backups`;
      const target = await sshTarget({ kind: "ssh", place, hostKey, targetPassword: SSH_PASSWORD });
      cleanup.add(() => target.close());
      await testTarget(target, "test");
      expect(readdirSync(join(directory, "backups"))).toEqual([]);
    });
  },
);
