import { execFileSync } from "node:child_process";
import { once } from "node:events";
import { readFileSync, writeFileSync } from "node:fs";
import { type AddressInfo, createServer } from "node:net";
import { networkInterfaces } from "node:os";
import { join } from "node:path";
import { decodePrivateKey, fetchHostKey, SshConnection, type SshLogin } from "@pi-controller/hosts/ssh";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { capabilities, skipWithout } from "../capabilities.ts";
import { Cleanup } from "../support/peer-process.ts";
import { SSH_PASSWORD as password, type SshServer, startSshServer } from "../support/ssh-server.ts";

const PASSPHRASE = "größer # als 1";
const KEY_TYPES = ["ed25519", "ecdsa-256", "ecdsa-521", "rsa-2048"] as const;
const BY_KEYBOARD = ["PasswordAuthentication no", "KbdInteractiveAuthentication yes"];
const cleanup = new Cleanup();
afterAll(() => cleanup.run());

describe.skipIf(skipWithout(capabilities.sshServer))("logging in to OpenSSH", () => {
  let directory: string;
  let server: SshServer;
  let privateKey: string;
  const run = (program: string, ...args: string[]): string =>
    execFileSync(program, args, { cwd: directory, encoding: "utf8", stdio: "pipe" });
  const read = (name: string): string => readFileSync(join(directory, name), "utf8");
  const whoIs = async (userName: string, login?: SshLogin): Promise<string> =>
    (await (await server.logIn(userName, login)).run(["id", "-un"])).stdout.trim();

  /** The key of one type in every format that the usual programs write, with and without a passphrase. */
  function formatsOf(type: string): Record<string, string> {
    const putty = (...args: string[]): string => {
      run("puttygen", type, "-o", "converted", ...args);
      return read("converted");
    };
    const keygen = (...args: string[]): string => {
      run("cp", type, "converted");
      run("ssh-keygen", "-p", "-a", "2", "-N", PASSPHRASE, "-f", "converted", ...args);
      return read("converted");
    };
    const encrypted = ["--new-passphrase", "passphrase"];
    const formats = {
      OpenSSH: read(type),
      "encrypted OpenSSH": keygen(),
      "PuTTY 2": putty("--ppk-param", "version=2"),
      "encrypted PuTTY 2": putty("--ppk-param", "version=2", ...encrypted),
      "PuTTY 3": putty(),
      "encrypted PuTTY 3": putty("--ppk-param", "passes=2", ...encrypted),
    };
    if (type === "ed25519") return formats;
    const pem = { PEM: putty("-O", "private-openssh"), "encrypted PEM": keygen("-m", "PEM") };
    return { ...formats, ...pem, "encrypted PKCS#8": keygen("-m", "PKCS8") };
  }

  beforeAll(async () => {
    directory = cleanup.temporaryDirectory();
    writeFileSync(join(directory, "passphrase"), PASSPHRASE);
    writeFileSync(join(directory, "banner"), "Authorized use only. Tell us if your password has expired.\n");
    for (const name of KEY_TYPES) {
      const [type = "", bits = "256"] = name.split("-");
      run("ssh-keygen", "-t", type, "-b", bits, "-N", "", "-C", "mona's key", "-f", name);
    }
    privateKey = read("rsa-2048");
    const files = { ".ssh/authorized_keys": KEY_TYPES.map((type) => read(`${type}.pub`)).join("") };
    server = await startSshServer(cleanup, {
      sshd: [`Banner ${join(directory, "banner")}`],
      accounts: {
        mona: { files },
        pkcs8: { files },
        keyboard: { sshd: BY_KEYBOARD },
        keyonly: { files, sshd: ["PasswordAuthentication no"] },
        nokeys: { sshd: ["PubkeyAuthentication no"] },
        keyfirst: { files, sshd: [...BY_KEYBOARD, "AuthenticationMethods publickey,keyboard-interactive"] },
        keylast: { files, sshd: ["AuthenticationMethods password,publickey"] },
        oldpassword: { files, expired: "password" },
        oldpasswordkeyboard: { expired: "password", sshd: BY_KEYBOARD },
        oldaccount: { files, expired: "account" },
        oldaccountkeyboard: { expired: "account", sshd: BY_KEYBOARD },
        nologin: { shell: "/usr/sbin/nologin" },
        false: { shell: "/bin/false" },
        files: { sshd: ["ForceCommand internal-sftp"] },
        forced: { sshd: ["ForceCommand echo Please log in as pi instead."] },
        onetry: { sshd: ["MaxAuthTries 1"] },
      },
    });
  });

  it.each(KEY_TYPES)("reads an %s key in every format, however it was pasted", async (type) => {
    const expected = await decodePrivateKey(read(type));
    expect(await whoIs("mona", { privateKey: expected })).toBe("mona");
    for (const [format, text] of Object.entries(formatsOf(type))) {
      const pasted = [
        text,
        `\uFEFF${text.replaceAll("\n", "\r\n")}`,
        `\n  ${text.replaceAll("\n", " \n  ")}`,
        text.replaceAll("\n", " "),
      ];
      for (const each of pasted) expect(await decodePrivateKey(each, PASSPHRASE), format).toBe(expected);
      const cut = text.slice(0, text.length / 2);
      await expect(decodePrivateKey(cut, PASSPHRASE), format).rejects.toThrow("incomplete or damaged");
      if (!format.startsWith("encrypted")) continue;
      await expect(decodePrivateKey(text), format).rejects.toThrow("enter its passphrase");
      await expect(decodePrivateKey(text, "other"), format).rejects.toThrow("the passphrase is wrong");
    }
  });

  it.each([
    ["ED25519", []],
    ["EC", ["-pkeyopt", "ec_paramgen_curve:P-384"]],
    ["RSA", []],
  ])("logs in with a PKCS#8 key that OpenSSL made for %s", async (algorithm, options) => {
    const plain = run("openssl", "genpkey", "-algorithm", algorithm, ...options);
    writeFileSync(join(directory, "plain"), plain);
    const encrypted = run("openssl", "pkcs8", "-topk8", "-in", "plain", "-passout", "file:passphrase");
    writeFileSync(join(directory, "decoded"), await decodePrivateKey(plain), { mode: 0o600 });
    writeFileSync(
      join(server.home("pkcs8"), ".ssh/authorized_keys"),
      run("ssh-keygen", "-y", "-f", "decoded"),
    );
    expect(await whoIs("pkcs8", { privateKey: encrypted, passphrase: PASSPHRASE })).toBe("pkcs8");
  });

  it("reports text that is a public key, an unsupported key, or not a key", async () => {
    await expect(decodePrivateKey(read("ed25519.pub"))).rejects.toThrow("this is a public key");
    for (const format of ["RFC4716", "PKCS8", "PEM"]) {
      const text = run("ssh-keygen", "-e", "-m", format, "-f", "rsa-2048");
      await expect(decodePrivateKey(text)).rejects.toThrow("this is a public key");
    }
    const ed448 = run("openssl", "genpkey", "-algorithm", "ED448");
    await expect(decodePrivateKey(ed448)).rejects.toThrow("keys of type ed448 are not supported");
    await expect(decodePrivateKey("~/.ssh/id_rsa")).rejects.toThrow("must be the content of a key file");
  });

  it.each(["mona", "keyboard", "nokeys"])("accepts the password of %s", async (userName) => {
    expect(await whoIs(userName)).toBe(userName);
  });

  it.each(["keyfirst", "keylast", "nokeys", "keyonly"])(
    "uses key and password as needed for %s",
    async (userName) => {
      expect(await whoIs(userName, { privateKey, password })).toBe(userName);
    },
  );

  it.each([
    ["mona", "wrong", "rejected the password for mona: the user name or password is wrong"],
    ["keyboard", "wrong", "rejected the password for keyboard"],
    ["keyboard", "key", "rejected the private key for keyboard"],
    ["root", "password", "PermitRootLogin"],
    ["keyonly", "password", "accepts only a private key for keyonly"],
    ["nokeys", "key", "accepts only a password for nokeys"],
    ["keyfirst", "key", "accepted the private key of keyfirst, but also requires a password"],
    ["keylast", "password", "accepted the password of keylast, but also requires a private key"],
    ["oldpassword", "password", "The password of oldpassword@127.0.0.1 has expired"],
    ["oldpassword", "key", "The password of oldpassword@127.0.0.1 has expired"],
    ["oldpasswordkeyboard", "password", "The password of oldpasswordkeyboard@127.0.0.1 has expired"],
    ["oldaccount", "password", "The account oldaccount@127.0.0.1 has expired"],
    ["oldaccount", "key", "The account oldaccount@127.0.0.1 has expired"],
    ["oldaccountkeyboard", "password", "The account oldaccountkeyboard@127.0.0.1 has expired"],
    ["nologin", "password", "its login shell is nologin"],
    ["false", "password", "ended with code 1 and no message"],
    ["files", "password", "the account allows only SFTP"],
    ["forced", "password", "the server said: Please log in as pi instead."],
    ["onetry", "wrong", "Too many authentication failures"],
  ] as const)("says why %s cannot run commands with: %s", async (userName, login, cause) => {
    const logins = { key: { privateKey }, password: { password }, wrong: { password: "not this one" } };
    await expect(whoIs(userName, logins[login])).rejects.toThrow(cause);
  });

  it("shows a second question instead of answering it with the password", async () => {
    const pam = ["auth required pam_ftp.so users=mona"];
    const twice = await startSshServer(cleanup, { accounts: { mona: { sshd: BY_KEYBOARD } }, pam });
    await expect(twice.logIn("mona")).rejects.toThrow(/asks for more than a password.*Guest login ok/);
  });

  it("sends no password to a machine with a different host key", async () => {
    const target = { address: "127.0.0.1", port: server.port, userName: "mona" };
    await expect(SshConnection.open(target, { password }, "SHA256:other")).rejects.toMatchObject({
      code: "FAILED_PRECONDITION",
      message: expect.stringContaining(`has the host key ${server.hostKey}`),
    });
  });

  it.each([
    [
      "KexAlgorithms sntrup761x25519-sha512@openssh.com,curve25519-sha256",
      "Ciphers chacha20-poly1305@openssh.com",
    ],
    ["KexAlgorithms diffie-hellman-group14-sha256", "Ciphers aes128-ctr", "MACs hmac-sha1"],
  ])("connects to a server that is limited to %s", async (...sshd) => {
    const limited = await startSshServer(cleanup, { accounts: { mona: {} }, sshd });
    expect((await (await limited.logIn("mona")).run(["true"])).exitCode).toBe(0);
  });

  it("reports when there is no algorithm in common", async () => {
    const sshd = ["KexAlgorithms diffie-hellman-group1-sha1"];
    await expect(startSshServer(cleanup, { accounts: {}, sshd })).rejects.toThrow("no matching key exchange");
  });

  it("connects over IPv6 if loopback supports it", async () => {
    const address = networkInterfaces()["lo"]?.findLast(({ internal }) => internal)?.address ?? "127.0.0.1";
    const other = await startSshServer(cleanup, { accounts: { mona: {} }, address });
    expect((await (await other.logIn("mona")).run(["true"])).exitCode).toBe(0);
  });

  it("reports what is listening on a port instead of an SSH server", async () => {
    let answer: string | undefined;
    const other = createServer((socket) => {
      socket.resume().on("error", () => undefined);
      if (answer !== undefined) socket.end(answer);
    });
    await once(other.listen(0, "127.0.0.1"), "listening");
    const target = { address: "127.0.0.1", port: (other.address() as AddressInfo).port };
    await expect(fetchHostKey(target, 1_000)).rejects.toThrow("the port is open, but no SSH server answers");
    answer = "HTTP/1.1 400 Bad Request\r\n\r\n";
    await expect(fetchHostKey(target)).rejects.toThrow("not an SSH greeting: HTTP/1.1 400 Bad Request");
    await once(other.close(), "close");
    await expect(fetchHostKey(target)).rejects.toThrow("refused (is SSH turned on there?)");
  });
});
