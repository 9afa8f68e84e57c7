import { execFileSync, spawn } from "node:child_process";
import { createHash } from "node:crypto";
import { chmodSync, existsSync, mkdtempSync, rmSync, statSync, writeFileSync } from "node:fs";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import * as fc from "fast-check";
import ssh from "ssh2";
import { afterEach, beforeEach, describe, expect, it, vi } from "vitest";
import { makeHostKey, startSshServer } from "../testing/ssh-server.ts";
import { sshAccess } from "./ssh-access.ts";
import { commandLine, fetchHostKey, SshConnection } from "./ssh-connection.ts";

const PASSWORD = 'it\'s $HOME `id` \\ "quoted"';
/** Asks for the password like the real one: it reads one line, and leaves the rest to the command. */
const SUDO = `#!/bin/sh
for arg; do [ "$arg" = -n ] && exit 1; done
while [ "$1" != -- ]; do shift; done
shift
IFS= read -r password
[ "$password" = "$EXPECTED" ] || { echo "Sorry, try again." >&2; exit 1; }
exec "$@"
`;

/** Input that never comes, and does not end. */
async function* endless(): AsyncIterable<Uint8Array> {
  yield await new Promise<never>(() => {});
}

/** An SSH server of the test's own, which runs commands through a shell as this user. */
async function startServer(folder: string) {
  const tools = (name: string, text: string) => {
    writeFileSync(join(folder, name), text);
    chmodSync(join(folder, name), 0o755);
  };
  tools("sudo", SUDO);
  tools("id", "#!/bin/sh\necho 1000\n");
  const env = { PATH: `${folder}:${process.env.PATH}`, EXPECTED: PASSWORD };
  return startSshServer({
    password: PASSWORD,
    run(command, channel) {
      const child = spawn("/bin/sh", ["-c", command], { env });
      channel.pipe(child.stdin).on("error", () => undefined);
      child.stdout.pipe(channel, { end: false });
      child.stderr.pipe(channel.stderr, { end: false });
      child.on("close", (code) => {
        channel.exit(code ?? 128);
        channel.end();
      });
    },
  });
}

// Each command is a few processes, on cores that other tests use as well.
describe("a machine by SSH", { timeout: 60_000 }, () => {
  let folder: string;
  let server: Awaited<ReturnType<typeof startServer>>;
  let connection: SshConnection;

  beforeEach(async () => {
    folder = mkdtempSync(join(tmpdir(), "ssh-"));
    server = await startServer(folder);
    const key = await fetchHostKey(server.target);
    connection = await SshConnection.open(server.target, { password: PASSWORD }, key);
  });
  afterEach(() => {
    connection.close();
    server.stop();
    rmSync(folder, { recursive: true, force: true });
  });

  it("runs programs as root by their words, with sudo's password apart from their input", async () => {
    const access = await sshAccess(connection, PASSWORD);
    const words = ["$(id)", "a 'b' \"c\"", "\n", ""];
    expect((await access.run("printf", ["%s|", ...words])).stdout).toBe(
      words.map((word) => `${word}|`).join(""),
    );
    expect((await access.run("cat", [], { input: "first\nsecond" })).stdout).toBe("first\nsecond");
    expect((await access.run("no-such-program", [])).exitCode).toBe(127);
    await expect(access.run("sleep", ["10"], { timeoutMs: 50 })).rejects.toMatchObject({
      code: "DEADLINE_EXCEEDED",
    });
  });

  it("puts files in their place whole, or not at all", async () => {
    const access = await sshAccess(connection, PASSWORD);
    const target = join(folder, "new folder", "it's a file");
    expect(await access.read(target)).toBeUndefined();
    await access.write(target, "text\n", 0o600);
    expect(await access.read(target)).toBe("text\n");
    expect(statSync(target).mode & 0o777).toBe(0o600);

    const path = join(folder, "large");
    const content = Buffer.alloc(500_000, "0123456789\n");
    writeFileSync(path, content);
    await expect(access.copyIn({ path, sha256: "0".repeat(64) }, target, 0o755)).rejects.toMatchObject({
      code: "INVALID_ARGUMENT",
    });
    expect(await access.read(target)).toBe("text\n");
    const sha256 = createHash("sha256").update(content).digest("hex");
    await access.copyIn({ path, sha256 }, target, 0o755);
    expect((await access.run("sha256sum", [target])).stdout).toContain(sha256);
    await access.remove(join(folder, "new folder"));
    expect(await access.exists(target)).toBe(false);
  });

  it("knows how a program ended that had ended before it was known to have started", async () => {
    const quick = await startSshServer({
      password: PASSWORD,
      run(_command, channel) {
        channel.write("done");
        channel.exit(3);
        channel.end();
      },
    });
    const key = await fetchHostKey(quick.target);
    const other = await SshConnection.open(quick.target, { password: PASSWORD }, key);
    try {
      const results = await Promise.all(Array.from({ length: 20 }, () => other.run(["true"])));
      expect(results).toEqual(
        Array.from({ length: 20 }, () => ({ exitCode: 3, stdout: "done", stderr: "" })),
      );
    } finally {
      other.close();
      quick.stop();
    }
  });

  it("ends a program that writes without end", async () => {
    const access = await sshAccess(connection, PASSWORD);
    await expect(access.run("cat", ["/dev/zero"])).rejects.toMatchObject({
      code: "INTERNAL",
      message: "sudo writes more than expected on the machine",
    });
    expect((await access.run("echo", ["still there"])).stdout).toBe("still there\n");
  });

  it("ends a program that starts when nobody waits for it any more", async () => {
    const ended = join(folder, "ended");
    await expect(connection.run(["sh", "-c", `cat; echo > ${ended}`], endless(), 0)).rejects.toMatchObject({
      code: "DEADLINE_EXCEEDED",
    });
    await vi.waitUntil(() => existsSync(ended), { timeout: 10_000 });
  });

  it("sends large files in many pieces without collecting listeners", async () => {
    const warnings: Error[] = [];
    const onWarning = (warning: Error) => warnings.push(warning);
    process.on("warning", onWarning);
    try {
      // Each is more than a channel holds.
      const pieces = Array.from({ length: 12 }, () => Buffer.alloc(2_200_000, "x"));
      const { stdout } = await connection.run(["wc", "-c"], pieces);
      expect(stdout.trim()).toBe("26400000");
    } finally {
      process.off("warning", onWarning);
    }
    expect(warnings).toEqual([]);
  });

  it("says so when the machine hangs up, before the login or later", async () => {
    const hostKeys = [makeHostKey()];
    const rude = new ssh.Server({ hostKeys }, (client) => {
      client.on("error", () => undefined).on("authentication", () => void client.end());
    });
    await new Promise<void>((resolve) => rude.listen(0, "127.0.0.1", resolve));
    const target = { ...server.target, port: (rude.address() as AddressInfo).port };
    const key = await fetchHostKey(target);
    const refused = {
      code: "UNAVAILABLE",
      message: `No SSH connection to 127.0.0.1 on port ${target.port}: the machine closed the connection`,
    };
    await expect(SshConnection.open(target, { password: PASSWORD }, key)).rejects.toMatchObject(refused);
    rude.close();
    connection.close();
    await expect(connection.run(["true"])).rejects.toMatchObject({ code: "UNAVAILABLE" });
  });

  it("sends no password to a machine with another host key", async () => {
    await expect(
      SshConnection.open(server.target, { password: PASSWORD }, "SHA256:other"),
    ).rejects.toMatchObject({
      code: "FAILED_PRECONDITION",
      message: expect.stringContaining("host key"),
    });
  });

  it("says whether login or sudo failed", async () => {
    const key = await fetchHostKey(server.target);
    await expect(SshConnection.open(server.target, { password: "wrong" }, key)).rejects.toMatchObject({
      code: "PERMISSION_DENIED",
      message: expect.stringContaining("rejected this password or key for mona"),
    });
    await expect(sshAccess(connection, "wrong")).rejects.toMatchObject({
      code: "PERMISSION_DENIED",
      message: expect.stringContaining("cannot use sudo"),
    });
  });
});

it("brings each word through a shell as it is", () => {
  const word = fc.string({ unit: "grapheme" }).filter((text) => !text.includes("\0") && text.isWellFormed());
  const nasty = fc.constantFrom("$(reboot)", "'", "''", "a b", "`id`", "\\", "\n", "--", "*", '"', "!x", "");
  fc.assert(
    fc.property(fc.array(fc.oneof(word, nasty), { maxLength: 40 }), (words) => {
      const output = execFileSync("/bin/sh", ["-c", commandLine(["printf", "%s\\0", "first", ...words])]);
      expect(output.toString().split("\0").slice(1, -1)).toEqual(words);
    }),
    { numRuns: 10 },
  );
});
