// Debian's sshd, sudo and PAM for tests. Accounts and configuration exist only in a mount namespace of each connection.
import { execFileSync, spawn } from "node:child_process";
import { randomUUID } from "node:crypto";
import { once } from "node:events";
import { chmodSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { type AddressInfo, createServer } from "node:net";
import { dirname, join } from "node:path";
import { fetchHostKey, SshConnection, type SshLogin } from "@pi-controller/hosts/ssh";
import type { Cleanup } from "./peer-process.ts";

export interface Account {
  /** `/bin/sh` by default. */
  readonly shell?: string;
  /** Contents by path in the home directory. */
  readonly files?: Readonly<Record<string, string>>;
  readonly expired?: "password" | "account";
  /** Lines of sshd_config that apply to this account. */
  readonly sshd?: readonly string[];
}

export interface SshServerOptions {
  readonly accounts: Readonly<Record<string, Account>>;
  /** Lines of sshd_config, which override the defaults. */
  readonly sshd?: readonly string[];
  readonly sudoers?: readonly string[];
  /** Further `auth` lines of sshd's PAM configuration. */
  readonly pam?: readonly string[];
  /** A loopback address. */
  readonly address?: string;
}

export interface SshServer {
  readonly port: number;
  readonly hostKey: string;
  home(userName: string): string;
  /** Logs in with the password, unless another login is given. The connection is closed at cleanup. */
  logIn(userName: string, login?: SshLogin): Promise<SshConnection>;
}

/** The password of every account. Random, because some of them may use sudo. */
export const SSH_PASSWORD = `it's $HOME \\ "größer" ${randomUUID()}`;

/** A directory for `ChrootDirectory`, which must not be below one that others can write to. It has the homes in `/home`. */
export const JAIL = "/run/jail";

const FIRST_UID = 61_000;
/** Runs in the new namespace. `$1` is the server's directory. */
const SERVE = `set -e
for name in passwd shadow group sudoers pam.d; do mount --bind "$1/etc/$name" "/etc/$name"; done
mount -t tmpfs -o mode=755 tmpfs /run
mount -t tmpfs -o mode=755 tmpfs /var/lib/sudo
mkdir /run/sshd ${JAIL}
mount --bind "$1" ${JAIL}
exec /usr/sbin/sshd -i -f "$1/sshd_config"`;

/** Listens on a free loopback port and, like inetd, starts sshd for each connection. */
export async function startSshServer(cleanup: Cleanup, options: SshServerOptions): Promise<SshServer> {
  const { address = "127.0.0.1" } = options;
  const directory = cleanup.temporaryDirectory("sshd-");
  chmodSync(directory, 0o755);
  writeAccounts(directory, options);
  writeConfiguration(directory, options);
  const listener = createServer({ pauseOnConnect: true, noDelay: true }, (socket) => {
    const sshd = spawn("unshare", ["--mount", "sh", "-c", SERVE, "sh", directory], {
      stdio: [socket, socket, "inherit"],
    });
    socket.destroy();
    cleanup.add(() => sshd.kill());
  });
  await once(listener.listen(0, address), "listening");
  cleanup.add(() => listener.close());
  const { port } = listener.address() as AddressInfo;
  const hostKey = await fetchHostKey({ address, port });
  return {
    port,
    hostKey,
    home: (userName) => join(directory, "home", userName),
    async logIn(userName, login = { password: SSH_PASSWORD }) {
      const connection = await SshConnection.open({ address, port, userName }, login, hostKey);
      cleanup.add(() => connection.close());
      return connection;
    },
  };
}

function writeAccounts(directory: string, { accounts }: SshServerOptions): void {
  const hash = execFileSync("openssl", ["passwd", "-6", "-stdin"], { input: SSH_PASSWORD }).toString().trim();
  const passwd = readFileSync("/etc/passwd", "utf8").match(/^sshd:.*/gm) ?? ([] as string[]);
  const shadow: string[] = [];
  for (const [index, [name, account]] of Object.entries<Account>({ root: {}, ...accounts }).entries()) {
    const { expired, files = {}, shell = "/bin/sh" } = account;
    const uid = name === "root" ? 0 : FIRST_UID + index;
    const home = join(directory, "home", name);
    mkdirSync(home, { recursive: true });
    for (const [path, text] of Object.entries(files)) writeLines(join(home, path), [text]);
    execFileSync("chown", ["--recursive", `${uid}:0`, home]);
    passwd.push(`${name}:x:${uid}:${FIRST_UID}::${home}:${shell}`);
    // shadow(5): a last change on day 0 forces a new password, and the eighth field is the day of expiry.
    shadow.push(`${name}:${hash}:${expired === "password" ? 0 : 1}:::::${expired === "account" ? 1 : ""}:`);
  }
  writeLines(join(directory, "etc/passwd"), passwd);
  writeLines(join(directory, "etc/shadow"), shadow);
  writeLines(join(directory, "etc/group"), ["root:x:0:", `users:x:${FIRST_UID}:`]);
}

function writeConfiguration(directory: string, options: SshServerOptions): void {
  const { accounts, pam = [], sshd = [], sudoers = [] } = options;
  const unix = ["auth required pam_unix.so nodelay", "account required pam_unix.so"];
  const services = [...unix, "password required pam_unix.so", "session required pam_permit.so"];
  writeLines(join(directory, "etc/pam.d/other"), services);
  writeLines(join(directory, "etc/pam.d/sshd"), [...services, ...pam]);
  writeLines(join(directory, "etc/sudoers"), ["Defaults !fqdn, !syslog, !mailerpath, use_pty", ...sudoers]);
  const hostKey = join(directory, "host_key");
  execFileSync("ssh-keygen", ["-q", "-t", "ed25519", "-N", "", "-f", hostKey]);
  writeLines(join(directory, "sshd_config"), [
    ...sshd,
    `HostKey ${hostKey}`,
    "UsePAM yes",
    "StrictModes no",
    "KbdInteractiveAuthentication no",
    ...(sshd.some((line) => line.startsWith("Subsystem")) ? [] : ["Subsystem sftp internal-sftp"]),
    ...Object.entries(accounts).flatMap(([name, account]) => [`Match User ${name}`, ...(account.sshd ?? [])]),
  ]);
}

function writeLines(path: string, lines: readonly string[]): void {
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, `${lines.join("\n")}\n`, { mode: 0o644 });
}
