import { hash } from "node:crypto";
import { chmodSync, existsSync, statSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { sshAccess } from "@pi-controller/hosts/ssh";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { capabilities, skipWithout } from "../capabilities.ts";
import { Cleanup } from "../support/peer-process.ts";
import { SSH_PASSWORD, type SshServer, startSshServer } from "../support/ssh-server.ts";
import { waitFor } from "../support/wait.ts";

const GREETING = "echo Welcome; printf 'no newline'; sh -c 'printf warning >&2'";
const SHELLS = {
  dash: {},
  bash: { ".bashrc": `${GREETING}; trap 'echo Goodbye' EXIT; set -x` },
  zsh: { ".zshenv": GREETING },
  fish: { ".config/fish/config.fish": GREETING },
  tcsh: { ".tcshrc": GREETING },
  "bsd-csh": { ".cshrc": GREETING },
};
const ALL_ASCII = String.fromCharCode(...Array.from({ length: 127 }, (_, index) => index + 1));
const WORDS = [
  "$(id)",
  "`id`",
  "a 'b' \"c\"",
  "''",
  "\\",
  "\\\\'",
  "a\\\nb\n",
  "!x",
  "!!",
  "*",
  "~",
  "",
  "Größe 🙂",
  ALL_ASCII,
];
const BINARY = Buffer.alloc(500_000, Buffer.from(Array.from({ length: 256 }, (_, index) => index)));
const cleanup = new Cleanup();
afterAll(() => cleanup.run());

/** Input that never comes, and does not end. */
async function* endless(): AsyncIterable<Uint8Array> {
  yield await new Promise<never>(() => {});
}

describe.skipIf(skipWithout(capabilities.sshServer))("commands over SSH", () => {
  let server: SshServer;
  const asRoot = async (userName: string, password = SSH_PASSWORD) =>
    sshAccess(await server.logIn(userName), password);

  beforeAll(async () => {
    const withoutSudo = cleanup.temporaryDirectory();
    chmodSync(withoutSudo, 0o755);
    for (const program of ["sh", "id"]) symlinkSync(`/usr/bin/${program}`, join(withoutSudo, program));
    const shells = Object.entries(SHELLS).map(
      ([name, files]) => [name, { shell: `/usr/bin/${name}`, files }] as const,
    );
    server = await startSshServer(cleanup, {
      sshd: ["PermitRootLogin yes"],
      accounts: {
        ...Object.fromEntries(shells),
        pi: {},
        terminal: {},
        terminalpi: {},
        lectured: {},
        german: { sshd: ["SetEnv LC_ALL=C.UTF-8 LANGUAGE=de"] },
        stranger: { sshd: ["SetEnv LC_ALL=C.UTF-8 LANGUAGE=de"] },
        limited: {},
        misconfigured: {},
        nosudo: { sshd: [`SetEnv PATH=${withoutSudo}`] },
      },
      sudoers: [
        `${Object.keys(SHELLS).join(",")},terminal,lectured,german ALL=(ALL) ALL`,
        "pi,terminalpi ALL=(ALL) NOPASSWD: ALL",
        "limited ALL=(ALL) NOPASSWD: /usr/bin/true",
        "misconfigured ALL=(ALL) CWD=/missing ALL",
        "Defaults:terminal,terminalpi requiretty",
        "Defaults:lectured lecture=always, pwfeedback, insults",
      ],
    });
  });

  it.each([...Object.keys(SHELLS), "root", "pi", "terminal", "terminalpi", "lectured", "german"])(
    "run as root with their own arguments, input and output for the account %s",
    async (userName) => {
      const access = await asRoot(userName);
      const script = 'id -u; printf "%s|" "$@"; cat; printf oops >&2; exit 3';
      expect(await access.run("sh", ["-c", script, "sh", ...WORDS], { input: "first\nsecond" })).toEqual({
        exitCode: 3,
        stdout: `0\n${WORDS.join("|")}|first\nsecond`,
        stderr: "oops",
      });
      const path = join(server.home(userName), "binary");
      writeFileSync(path, BINARY);
      await access.copyIn({ path, sha256: hash("sha256", BINARY) }, `${path}.copy`, 0o600);
      expect(BINARY.equals(await access.readPart(`${path}.copy`, 0, BINARY.length))).toBe(true);
    },
  );

  it.each([
    ["german", "wrong", "sudo rejected the password of german@127.0.0.1"],
    ["terminal", "wrong", "sudo rejected the password of terminal@127.0.0.1"],
    ["lectured", "wrong", "sudo rejected the password of lectured@127.0.0.1"],
    ["dash", "missing", "sudo asks dash@127.0.0.1 for a password"],
    ["stranger", "right", "stranger@127.0.0.1 is not allowed to use sudo"],
    ["limited", "right", "limited@127.0.0.1 is not allowed to use sudo"],
    [
      "misconfigured",
      "right",
      "sudo failed for misconfigured@127.0.0.1: sudo: unable to change directory to /missing",
    ],
    ["nosudo", "right", "sudo is not installed"],
  ] as const)("say why %s cannot become root when the password is %s", async (userName, password, cause) => {
    const passwords = { right: SSH_PASSWORD, wrong: "not this one", missing: "" };
    await expect(asRoot(userName, passwords[password])).rejects.toThrow(cause);
  });

  it("write files atomically", async () => {
    const access = await asRoot("dash");
    const folder = join(server.home("dash"), "new folder");
    const target = join(folder, "it's a file");
    expect(await access.read(target)).toBeUndefined();
    await access.write(target, "text\n", 0o600);
    expect(statSync(target).mode & 0o777).toBe(0o600);
    const path = join(server.home("dash"), "large");
    writeFileSync(path, BINARY);
    await expect(access.copyIn({ path, sha256: "0".repeat(64) }, target, 0o755)).rejects.toMatchObject({
      code: "INVALID_ARGUMENT",
    });
    expect(await access.read(target)).toBe("text\n");
    await access.remove(folder);
    expect(await access.exists(target)).toBe(false);
  });

  it("report a program that is missing, too slow, or produces endless output", async () => {
    const access = await asRoot("pi");
    expect((await access.run("no-such-program", [])).exitCode).toBe(127);
    await expect(access.run("sleep", ["10"], { timeoutMs: 50 })).rejects.toMatchObject({
      code: "DEADLINE_EXCEEDED",
    });
    await expect(access.run("cat", ["/dev/zero"])).rejects.toThrow(
      "cat produced too much output on the machine",
    );
    expect((await access.run("echo", ["still there"])).stdout).toBe("still there\n");
  });

  it("do not mix up the results of fast programs", async () => {
    const connection = await server.logIn("dash");
    const numbers = ["0", "1", "2", "3", "4", "5", "6", "7"];
    const results = await Promise.all(
      numbers.map((n) => connection.run(["sh", "-c", `printf ${n}; exit ${n}`])),
    );
    expect(results).toEqual(numbers.map((n) => ({ exitCode: Number(n), stdout: n, stderr: "" })));
  });

  it("kill a program whose caller has stopped waiting", async () => {
    const connection = await server.logIn("dash");
    const exists = (name: string) =>
      waitFor(`${name} exists`, () => existsSync(join(server.home("dash"), name)));
    async function* failing(): AsyncIterable<Uint8Array> {
      yield Buffer.from("first");
      await exists("started");
      throw new Error("The input broke off");
    }
    const running = connection.run(["sh", "-c", "touch started; cat >/dev/null; touch ended"], {
      input: failing(),
    });
    await expect(running).rejects.toThrow("The input broke off");
    await exists("ended");
  });

  it("send large input in many chunks without leaking listeners", async () => {
    const connection = await server.logIn("dash");
    const warnings: Error[] = [];
    const onWarning = (warning: Error) => warnings.push(warning);
    process.on("warning", onWarning);
    cleanup.add(() => process.off("warning", onWarning));
    // Each is more than a channel holds.
    const input = Array.from({ length: 12 }, () => Buffer.alloc(2_200_000, "x"));
    expect((await connection.run(["wc", "-c"], { input })).stdout.trim()).toBe("26400000");
    expect(warnings).toEqual([]);
  });

  it("fail when the connection ends", async () => {
    const connection = await server.logIn("dash");
    const running = connection.run(["cat"], { input: endless() });
    connection.close();
    await expect(running).rejects.toMatchObject({ code: "UNAVAILABLE" });
    await expect(connection.run(["true"])).rejects.toMatchObject({ code: "UNAVAILABLE" });
  });
});
